-- The requests of zaqar.py, for wrk. Arguments: native or zaqar; post, batch or work; a JSON body.
-- The last line of the output is the number of confirmed messages, the number of failures, and the seconds.
local threads = {}
function setup(thread) table.insert(threads, thread) end

local headers = {["Content-Type"] = "application/json", ["X-Project-ID"] = "bench",
                 ["Client-ID"] = "3381af92-2b9e-11e3-b191-71861300734c"}
local zaqar, workload, body, fixed
local deletes = {} -- of claims that have arrived; the next free connection sends one
confirmed, failed = 0, 0

local function messages(count)
  return '{"messages": [' .. string.rep('{"body": ' .. body .. '}', count, ", ") .. "]}"
end

function init(args)
  zaqar, workload, body = args[1] == "zaqar", args[2], args[3]
  if workload == "work" and zaqar then
    fixed = wrk.format("POST", "/v2/queues/q/claims?limit=10", headers, '{"ttl": 300, "grace": 60}')
  elseif workload == "work" then
    fixed = wrk.format("POST", "/v1.0/bench/q?limit=10&hide=300&detail=full", headers, "")
  else
    local path = zaqar and "/v2/queues/q/messages" or "/v1.0/bench/q/~messages"
    fixed = wrk.format("POST", path, headers, messages(workload == "batch" and 10 or 1))
  end
end

function request() return table.remove(deletes) or fixed end

local function values(name, text)
  local found, at = {}, 1
  while true do
    local _, last = text:find('"' .. name .. '": "', at, true)
    if not last then return found end
    at = text:find('"', last + 1, true)
    table.insert(found, text:sub(last + 1, at - 1))
  end
end

local function delete_of(claimed)
  local ids = values("id", claimed)
  if zaqar then return wrk.format("DELETE", "/v2/queues/q/messages?ids=" .. table.concat(ids, ","), headers) end
  for n, receipt in ipairs(values("receipt", claimed)) do
    ids[n] = '{"id": "' .. ids[n] .. '", "receipt": "' .. receipt .. '"}'
  end
  return wrk.format("POST", "/v1.0/bench/q/~ack", headers, '{"messages": [' .. table.concat(ids, ", ") .. "]}")
end

function response(status, _, text)
  if status >= 300 then
    failed = failed + 1
  elseif workload ~= "work" then
    confirmed = confirmed + (workload == "batch" and 10 or 1)
  elseif text and #text > 10 * #body then
    table.insert(deletes, delete_of(text))
    confirmed = confirmed + 10
  end
end

function done(summary)
  local errors = summary.errors
  print(threads[1]:get("confirmed"), threads[1]:get("failed") + errors.connect + errors.read + errors.write,
        summary.duration / 1e6)
end
