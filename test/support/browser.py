"""A headless Chromium, and what the tests of pages ask of it. Debian's selenium, chromium and chromium-driver."""
import contextlib
import json
import os
import shutil
import tempfile

from selenium import webdriver
from selenium.common.exceptions import WebDriverException
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.keys import Keys

from support.waiting import eventually

FLAGS = ('--headless=new --no-sandbox --disable-gpu --disable-quic --no-first-run --disable-background-networking '
         '--disable-component-update --disable-sync --disable-extensions --disable-dev-shm-usage --mute-audio '
         '--password-store=basic --window-size=1280,860')
with open(os.path.join(os.path.dirname(os.path.abspath(__file__)), 'contrast.js'), encoding='utf-8') as source:
    CONTRAST = source.read()
USED = {'button', 'link', 'textbox', 'searchbox', 'combobox', 'checkbox', 'radio', 'spinbutton', 'img', 'table', 'region',
        'dialog'}
PATIENCE = 45  # seconds; a change can wait 7 s for the node's next survey, and then 5 s for the page's next request


class Browser:
    def __init__(self, url, *flags):
        self.url, self.profile = url, tempfile.mkdtemp(prefix='burrow-browser-')
        options = webdriver.ChromeOptions()
        options.binary_location = '/usr/bin/chromium'
        for flag in [*FLAGS.split(), *flags, '--user-data-dir=' + self.profile]:
            options.add_argument(flag)
        options.set_capability('goog:loggingPrefs', {'browser': 'ALL'})
        self.driver = webdriver.Chrome(service=Service('/usr/bin/chromedriver'), options=options)
        self.pictures = os.environ.get('BURROW_PICTURES')

    def __enter__(self):
        return self

    def __exit__(self, *error):
        if error[0] and self.pictures:
            self.picture('failed')
        self.driver.quit()
        shutil.rmtree(self.profile, ignore_errors=True)

    def js(self, code, *arguments):
        return self.driver.execute_script(code, *arguments)

    def open(self, place=''):
        """A page is opened when what it is about is there."""
        if self.driver.current_url.startswith(f'{self.url}/ui/') and not place.startswith('?'):
            self.js("""if (location.hash === arguments[0]) return;
                document.querySelector('main').firstElementChild?.setAttribute('data-old', '');
                location.hash = arguments[0]""", place)
        else:
            self.driver.get(f'{self.url}/ui/{place}')
        self.settle(place)

    def settle(self, what='the page'):
        self.until(lambda: self.js('''return !!document.querySelector("main h1") &&
            !document.querySelector("main [data-old], main [aria-busy]")'''), f'{what} to be there')

    def again(self):
        """Has the page ask at once, as a tab does that is shown again."""
        self.js('document.dispatchEvent(new Event("visibilitychange"))')

    def until(self, ready, what, seconds=PATIENCE):
        def attempt():
            with contextlib.suppress(WebDriverException):
                return ready()
        if found := eventually(attempt, seconds):
            return found
        self.picture('late')
        raise RuntimeError(f'not within {seconds} s: {what}; the page says: {self.text("main")[:600]!r}')

    def text(self, css):
        return self.js('const e = document.querySelector(arguments[0]); return e ? e.innerText : ""', css)

    def shows(self, text, css='main', seconds=PATIENCE):
        return bool(self.until(lambda: text in self.text(css), f'{css} to show {text!r}', seconds))

    def find(self, css):
        """Waits until no dialog covers it: one stays open until its order is answered, which a test may see earlier."""
        return self.until(lambda: self.js('''const found = document.querySelector(arguments[0]);
            return (!document.querySelector(":modal") || found?.closest(":modal")) && found''', css), css)

    def button(self, text, within='body'):
        """The one that begins with this text and can be seen."""
        return self.until(lambda: self.js('''
            return [...document.querySelector(arguments[1]).querySelectorAll("button, .button")].find(b =>
              b.getClientRects().length && !b.disabled && !b.ariaDisabled && b.textContent.trim().startsWith(arguments[0]))''',
                                          text, within), f'a button {text!r}')

    def click(self, text, within='body'):
        self.js('arguments[0].click()', self.button(text, within))

    def tick(self, text=''):
        """Chooses the first row of a table that has this text, once it is there."""
        self.until(lambda: self.js('const row = [...document.querySelectorAll("tbody tr:not([hidden])")].find(r => '
                                   'r.querySelector("td.box") && r.textContent.includes(arguments[0])); '
                                   'row?.querySelector("input").click(); return !!row', text), f'a row with {text!r}')

    def type(self, css, text):
        field = self.find(css)
        field.send_keys(Keys.CONTROL, 'a', Keys.NULL, text)
        return field

    def complaints(self):
        return [line['message'] for line in self.driver.get_log('browser') if line['level'] in ('SEVERE', 'WARNING')]

    def size(self, width, height=860):
        self.driver.execute_cdp_cmd('Emulation.setDeviceMetricsOverride',
                                    {'width': width, 'height': height, 'deviceScaleFactor': 1, 'mobile': width < 500})
        # Tables and charts fit themselves in the frames after the change.
        self.driver.execute_async_script('''const next = n => n ? requestAnimationFrame(() => next(n - 1)) : arguments[0]();
            next(4)''')

    def scheme(self, name):
        feature = {'name': 'prefers-color-scheme', 'value': name}
        self.driver.execute_cdp_cmd('Emulation.setEmulatedMedia', {'features': [feature]})

    def nameless(self):
        """What can be used and has no name for who does not see it."""
        tree = self.driver.execute_cdp_cmd('Accessibility.getFullAXTree', {})['nodes']
        return [n['role']['value'] for n in tree if not n.get('ignored') and n.get('role', {}).get('value') in USED
                and not n.get('name', {}).get('value')]

    def contrast(self):
        return self.js(CONTRAST)

    def sticks_out(self, width):
        return self.js('return document.documentElement.scrollWidth') > width

    def picture(self, name):
        if self.pictures:
            os.makedirs(self.pictures, exist_ok=True)
            self.driver.save_screenshot(os.path.join(self.pictures, name + '.png'))

    def json(self, path):
        return json.loads(self.driver.execute_async_script(
            'const done = arguments[1]; fetch(`../${arguments[0]}`).then(r => r.text()).then(done)', path))
