"""What the dashboard shows and orders in a cluster: three zones, a node that is drained, one that is down."""


def card(b, node, css=''):
    """What the card of a node says, or a part of it."""
    return b.js('''
        const all = [...document.querySelectorAll(".node")];
        const one = all.find(n => n.querySelector("h3").textContent === arguments[0]);
        return (arguments[1] ? one?.querySelector(arguments[1]) : one)?.innerText ?? ""''', node, css)


def leaders(member):
    return [shard['leader'] for shard in (member.ask('/admin/v1/shards') or {'shards': []})['shards']]


def is_spread(member):
    """No more leadership is handed over, which would cross an order."""
    now = leaders(member)
    return len(now) == 5 and max(map(now.count, now)) == 2


def change_leader(b, c, check):
    b.click('Show all')
    b.until(lambda: b.js('return [...document.querySelectorAll("tbody td:nth-child(3)")].map(td => td.textContent)') ==
            leaders(c[0]), 'all shards with their leaders of now')
    b.js('document.querySelectorAll("tbody button.link")[3].click()')
    chosen = b.until(lambda: b.js('return document.querySelector("dialog select").selectedOptions[0].text'), 'a way')
    to = chosen.split()[1]
    b.click('Show plan', 'dialog')
    check('a change comes with its command', b.shows(f'burrow shard transfer-leader 3 --to {to}', 'dialog'))
    b.picture('cluster-transfer')
    b.click(f'Make {to} the leader', 'dialog')
    c.wait(lambda: leaders(c[0])[3:4] == [to], 20, f'{to} to lead shard 3')
    check('and another node leads the shard', True)


def queue_leader(b, c, check):
    c[0].client().call('PUT', '/v1.0/acme/jobs/~settings', {'zone': 'nowhere'})
    b.open('#queue/acme/jobs')
    check('a queue says where its leader is, and why', b.shows('in zone') and b.shows(', because '))
    check('a queue says that its zone has no node', b.shows('prefers zone nowhere, but that zone has no node'))
    b.picture('queue-leader')
    b.open('#cluster')
    b.until(lambda: 'To other zones' in card(b, 'n2'), 'the bytes between zones')


def merged_audit(b, c, check):
    """The browser is at n3."""
    c[0].client().call('DELETE', '/v1.0/shop/audited?match_hidden=true')
    b.open('#events')
    b.until(lambda: 'queue-purge queue=shop/audited' in b.text('table'), 'the purge through n1', 30)
    row = b.js('return [...document.querySelectorAll("tr")].find(r => r.textContent.includes("shop/audited")).innerText')
    check("the events include another node's audit log", 'n1' in row.split(), row)
    b.open('#cluster')


def cluster(b, check, c):
    c.wait(lambda: c.settled(3), 60, 'three voters')
    b.url = f'http://127.0.0.1:{c[2].admin}'
    b.open('#cluster')
    zones = b.js('return [...document.querySelectorAll(".zones h2")].map(h => h.textContent)')
    check('each zone has a column', zones == ['Zone a', 'Zone b', 'Zone c'], repr(zones))
    c.wait(lambda: is_spread(c[0]), 40, 'leaders on all nodes')
    b.again()
    change_leader(b, c, check)
    queue_leader(b, c, check)
    merged_audit(b, c, check)
    b.until(lambda: card(b, 'n2'), 'the nodes')
    b.js('''[...document.querySelectorAll(".node")].find(n => n.querySelector("h3").textContent === "n2")
        .querySelector("button").click()''')
    b.click('Drain n2', 'dialog')
    b.until(lambda: card(b, 'n2', '.state') == 'drained', 'n2 to be drained', 30)
    check('a drained node says so, and can be taken back', 'Undo drain' in card(b, 'n2'), card(b, 'n2'))
    link = b.js('return [...document.querySelectorAll(".node a")].map(a => a.href)')
    check('others are a click away', f'http://127.0.0.1:{c[0].admin}/ui/#cluster' in link, repr(link))
    c[2].kill()
    b.until(lambda: b.text('.others').split() == ['n1', 'n2'], 'a way to the other nodes', 30)
    check('who looks at a node that is gone is led to another', True)
    b.complaints()  # of the requests that nobody answered
    b.js('document.querySelector(".others a").click()')
    b.until(lambda: card(b, 'n3', '.state') in ('not responding', 'down'), 'n3 to be missed', 30)
    said = card(b, 'n3')
    check('which says what is down', 'Decommission' in said and 'Drain' not in said, said)
    b.picture('cluster-down')
    # The old page polls the killed node until the browser has left it.
    said = [line for line in b.complaints() if not line.startswith(f'http://127.0.0.1:{c[2].admin}/')]
    check('the console is silent', not said, repr(said))
