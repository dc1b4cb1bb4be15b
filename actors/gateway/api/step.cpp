#include "actors/gateway/api/step.hpp"

namespace burrow {

step on_failure(step first, std::function<step(const error&)> recover) {
  first.then = [next = std::move(first.then), otherwise = std::move(recover)](const operation_result& outcome) {
    return outcome.failed() != nullptr ? otherwise(*outcome.failed()) : next(outcome);
  };
  return first;
}

void step_sequence::start(std::unique_ptr<step_sequence> sequence, step first, const http_request& request, plan& out) {
  out.has_steps = sequence->advance(std::move(first), request, out);
  if (out.has_steps)
    out.context = std::move(sequence);
  else
    out.answer = std::move(sequence->response_);
}

bool step_sequence::resume(const http_request& request, plan& current, const operation_result& outcome) {
  auto& sequence = static_cast<step_sequence&>(*current.context);
  current.options.unless.clear(); // a condition applies to the first operation
  return sequence.advance(sequence.then_(outcome), request, current);
}

http_response step_sequence::finish(const plan& current) {
  return std::move(static_cast<step_sequence&>(*current.context).response_);
}

bool step_sequence::advance(step next, const http_request& request, plan& out) {
  if (next.response) response_ = std::move(*next.response);
  if (next.failure) response_ = failure_response(*next.failure, request);
  if (next.refuse) response_ = next.refuse(request);
  if (!next.what) return false;
  out.what = std::move(next.what);
  out.options.allow_cached_settings = next.allow_cached_settings;
  out.tested = std::move(next.tested);
  if (next.needs) out.needs = std::move(next.needs);
  then_ = std::move(next.then);
  return true;
}

} // namespace burrow
