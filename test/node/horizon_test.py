#!/usr/bin/env -S test/python --debian
"""Debian's Horizon in Chromium, with the plug-in installed as openstack.md says. What the panel does is checked through
the native API. BURROW_PICTURES names a directory for screenshots. Prints `N passed, N failed`."""
import shlex
import subprocess
import sys

from support.browser import Browser
from support.burrow_node import ROOT, Checks, Node
from support.manual_pages import block_with, replaced
from support.openstack_cloud import PAGE, SUPPORT, Cloud, await_server, with_token
from support.ports import free_ports
from support.waiting import wait
from support.webhook_receiver import ALLOW_RECEIVER, Receiver

checks = Checks()
ZAQAR, HORIZON = free_ports(2)
PATIENCE = 120
DIALOG = '.modal-dialog'


def install_plugin(cloud, manage):
    script = replaced(block_with(PAGE, 'collectstatic'), {
        'apt-get install': 'dpkg -s', 'systemctl': ':', '/usr/share/burrow/horizon': f'{ROOT}/deploy/horizon',
        '/usr/lib/python3/dist-packages/openstack_dashboard': cloud.directory,
        'python3 -m manage': shlex.join(manage)})
    done = subprocess.run(['bash', '-euc', script], stdin=subprocess.DEVNULL, capture_output=True, text=True)
    checks.check('the plug-in is installed as the manual says', done.returncode == 0, done.stderr[-3000:])


class Panel:
    def __init__(self, browser):
        self.browser = browser

    def until(self, ready, what):
        return self.browser.until(ready, what, PATIENCE)

    def click(self, css, text):
        """Clicks the last enabled element with this text, also inside a closed menu."""
        self.until(lambda: self.browser.js('''
            const found = [...document.querySelectorAll(arguments[0])].findLast(e =>
              !e.disabled && e.textContent.trim() === arguments[1]);
            found?.click();
            return !!found''', css, text), f'{css} with the text {text!r}')

    def type(self, css, text):
        self.until(lambda: self.browser.type(css, text), css)

    def shows(self, css, text):
        return self.browser.shows(text, css, PATIENCE)

    def open(self):
        self.browser.driver.get(f'{self.browser.url}/project/queues/')
        self.shows('body', 'Create Queues')

    def act(self, action):
        """Opens the dialog of an action on the only queue."""
        self.open()
        self.click('td.actions_column button, td.actions_column a', action)

    def submit(self, button, picture):
        self.until(lambda: self.browser.js('return getComputedStyle(document.querySelector(".modal.in")).opacity === "1"'),
                   'the dialog to appear')
        self.browser.picture(f'horizon-{picture}')
        self.click(f'{DIALOG} button', button)


def subscribe(panel, url):
    panel.act('Create Subscription')
    panel.type('#subscriptionForm-subscriber', url)
    panel.submit('Create', 'subscribe')
    checks.check('a subscription is created', panel.shows('body', f'Subscription {url} was successfully created'))
    panel.open()
    panel.click('tbody [hz-expand-detail]', '')
    checks.check('and listed', panel.shows('tbody', url))


def use_the_panel(panel, native, zaqar, queue, receiver):
    def stored():
        return native.call('GET', f'{queue}?limit=10&detail=all')

    panel.open()
    panel.click('button', 'Create Queues')
    panel.type('#queueDetailsForm-name', 'jobs')
    panel.submit('Create', 'create')
    checks.check('a queue is created', panel.shows('tbody', 'jobs') and native.call('GET', f'{queue}/~settings').status == 200)

    subscribe(panel, receiver.url('/hook'))

    panel.act('Post Messages')
    panel.type(f'{DIALOG} textarea', '[{"body": {"task": "resize"}, "ttl": 3600}]')
    panel.submit('Post', 'post')
    checks.check('a message is posted', wait(lambda: b'resize' in stored().body, 'the message'))
    checks.check('and sent to the subscriber', b'resize' in receiver.wait(1, '/hook')[0].body)

    panel.act('View Messages')
    checks.check('and shown', panel.shows(DIALOG, 'resize'))
    panel.submit('Cancel', 'view')

    panel.act('Update')
    panel.click(f'{DIALOG} .nav-item a, {DIALOG} .nav-item button', 'Queue Metadata')
    panel.until(lambda: panel.browser.js('''
        const rows = [...document.querySelectorAll(".modal-dialog .list-group-item")].filter(row => row.querySelector("input"));
        const empty = rows.find(row => row.querySelector("input").value === "" && row.querySelector(".fa-minus"));
        empty?.querySelector(".fa-minus").parentElement.click();
        const ttl = rows.find(row => row.textContent.includes("_default_message_ttl"));
        if (ttl) ttl.querySelector("input").id = "ttl";
        return ttl && !empty'''), 'the empty keys to be removed')
    panel.type('#ttl', '777')
    panel.submit('Update', 'update')
    checks.check('its metadata is updated',
                 wait(lambda: native.call('GET', f'{queue}/~settings').json().get('default_ttl') == 777, 'the new ttl'))

    panel.act('Signed URL')
    panel.click(f'{DIALOG} label', 'Messages')
    panel.click(f'{DIALOG} label', 'GET')
    panel.type(f'{DIALOG} input[type=number]', '600')
    panel.submit('Submit', 'signed-url')
    checks.check('a signed URL is created', panel.shows('body', 'Signed URL was successfully created'))

    panel.act('Purge')
    panel.click(f'{DIALOG} label', 'All')
    panel.submit('Purge', 'purge')
    checks.check('the queue is purged', wait(lambda: b'resize' not in stored().body, 'the purge'))
    checks.check('with its subscription', native.call('GET', f'{queue}/~subscriptions').json() == [])

    panel.act('Delete')
    panel.submit('Delete Queue', 'delete')
    checks.check('and deleted', wait(lambda: zaqar.call('GET', '/v2/queues').json()['queues'] == [], 'the deletion'))

    for i in range(21):
        zaqar.call('PUT', f'/v2/queues/q{i:02}')
    panel.open()
    panel.click('tfoot a translate', 'Next')
    checks.check('more than one page of queues is listed', panel.shows('tbody', 'q20'))
    panel.browser.picture('horizon-list')


def main():
    flags = [f'--zaqar=127.0.0.1:{ZAQAR}', *ALLOW_RECEIVER]
    with Receiver() as receiver, Cloud() as cloud, Node(arguments=[*cloud.register(f'http://127.0.0.1:{ZAQAR}'), *flags]) as node:
        node.start()
        manage = ['/usr/bin/python3', '-B', f'{SUPPORT}/horizon_server.py', cloud.directory, cloud.url, cloud.ca]
        install_plugin(cloud, manage)
        with open(f'{cloud.directory}/horizon.log', 'w') as log:
            horizon = subprocess.Popen([*manage, 'serve', str(HORIZON)], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        try:
            await_server(horizon, HORIZON, log.name)
            with Browser(f'http://127.0.0.1:{HORIZON}') as browser:
                browser.driver.get(f'{browser.url}/auth/login/?next=/project/queues/')
                panel = Panel(browser)
                panel.type('#id_username', 'alice')
                panel.type('#id_password', cloud.password + '\n')
                panel.shows('body', 'Create Queues')
                token = cloud.token('alice', 'alpha')
                use_the_panel(panel, with_token(node.http, token), with_token(ZAQAR, token),
                              f'/v1.0/{cloud.projects["alpha"]}/jobs', receiver)
        finally:
            horizon.kill()
            horizon.wait()
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
