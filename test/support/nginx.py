"""An nginx of our own on loopback, in front of nodes. Use as a context manager."""
import os
import shutil
import socket
import subprocess
import tempfile
import time

from support.ports import free_ports

PROGRAM = shutil.which('nginx', path=os.environ.get('PATH', '') + ':/usr/sbin') or 'nginx'
# The limits are raised so that it is the node that refuses large requests. Buffering and timeouts are nginx's defaults.
# TLS 1.2 is the highest version that nginx offers by default on Debian 12, and the nodes themselves cover 1.3.
CONFIGURATION = '''
daemon off; master_process off; pid nginx.pid; error_log error.log; worker_rlimit_nofile 16384;
events {{ worker_connections 8192; }}
http {{
  access_log off; ssl_protocols TLSv1.2;
  client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path f; uwsgi_temp_path u; scgi_temp_path s;
  client_max_body_size 0; large_client_header_buffers 8 64k; proxy_buffer_size 16k; proxy_buffers 8 16k;
  keepalive_requests 1000000; proxy_next_upstream off;
  {upstreams}
  server {{
    listen 127.0.0.1:{port} backlog=4096 {tls};
    error_page 502 @unreachable;
    location @unreachable {{ add_header X-Connect-Time $upstream_connect_time always; return 502; }}
    {locations}
  }}
}}
'''
LOCATION = '''
    location {prefix}/ {{
      proxy_pass {scheme}://{name}{path};
      proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
      proxy_set_header X-Forwarded-Proto $scheme;
      proxy_set_header X-Forwarded-Prefix "{prefix}";
      proxy_set_header {host_header} $http_host;
      {keep_alive}
    }}
'''


class Nginx:
    """`routes` maps a path prefix ('' or '/live') to a node's URL, or to several comma-separated addresses after one scheme.
    `certificates` is a directory of
    `burrow cert server`: then nginx serves HTTPS. Without `keep_alive` it opens a connection per request, as it does by
    default. `host_header` carries the client's Host. A 502 has `X-Connect-Time: -` if nginx could not connect."""

    def __init__(self, routes, certificates=None, keep_alive=False, host_header='Host', environment=None):
        self.directory, (self.port,) = tempfile.mkdtemp(prefix='burrow-nginx-'), free_ports(1)
        upstreams = locations = ''
        for number, (prefix, url) in enumerate(routes.items()):
            scheme, _, address = url.partition('://')
            servers = ' '.join(f'server {one};' for one in address.split(','))
            upstreams += f'upstream node{number} {{ {servers} {"keepalive 64;" if keep_alive else ""} }}\n'
            locations += LOCATION.format(
                prefix=prefix, scheme=scheme, name=f'node{number}', path='/' if prefix else '', host_header=host_header,
                keep_alive='proxy_http_version 1.1; proxy_set_header Connection "";' if keep_alive else '')
        tls = f'ssl; ssl_certificate {certificates}/http.pem; ssl_certificate_key {certificates}/http.key'
        with open(os.path.join(self.directory, 'nginx.conf'), 'w', encoding='utf-8') as file:
            file.write(CONFIGURATION.format(port=self.port, tls=tls if certificates else '', upstreams=upstreams,
                                            locations=locations))
        user = ['-g', 'user root;'] if os.geteuid() == 0 else []  # a user namespace has no other user
        self.process = subprocess.Popen([PROGRAM, '-p', self.directory, '-c', 'nginx.conf', '-e', 'error.log', *user],
                                        stdin=subprocess.DEVNULL, env={**os.environ, **(environment or {})})
        self._wait_until_listening()

    def _wait_until_listening(self):
        deadline = time.monotonic() + 30
        while self.process.poll() is None and time.monotonic() < deadline:
            with socket.socket() as probe:
                if probe.connect_ex(('127.0.0.1', self.port)) == 0:
                    return
            time.sleep(0.01)
        self.stop()
        raise RuntimeError('nginx did not start')

    def stop(self):
        self.process.kill()
        self.process.wait(30)
        shutil.rmtree(self.directory, ignore_errors=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stop()
