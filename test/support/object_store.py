"""An S3 and STS server on loopback that applies Amazon's documented rules, and fails as a test wants.

botocore checks the signatures. The bucket has Object Lock, so an upload needs a checksum.
"""
import base64
import hashlib
import http.server
import threading
import time
import urllib.parse

from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

from support.stand_in import Server, StandIn

BUCKET, PAGE_SIZE = 'backups', 3


def failure(status, code):
    return status, f'<Error><Code>{code}</Code><Message>As the test wants it.</Message></Error>'.encode()


class ObjectStore:
    """`fault(method, key)` may return a status and a body, or 'cut'. The key of a listing is empty."""

    def __init__(self, tls=None):
        self.objects, self.uploads, self.hosts = {}, [], set()
        self.keys = {'EXAMPLEKEY': ('example-secret', None)}  # the secret and the session token
        self.web_token, self.roles_assumed, self.expired = 'a.web+token', 0, set()
        self.fault = lambda method, key: None
        outer = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = 'HTTP/1.1'
            disable_nagle_algorithm = True

            def log_message(self, *arguments):
                pass

            def serve(self):
                response = outer.respond(self, self.rfile.read(int(self.headers.get('Content-Length') or 0)))
                if response == 'cut':
                    self.close_connection = True
                else:
                    StandIn.send(self, response[0], {}, response[1])

            do_GET = do_POST = do_PUT = do_DELETE = serve

        self.server = Server(('127.0.0.1', 0), Handler)
        if tls:
            self.server.socket = tls.wrap_socket(self.server.socket, server_side=True)
        self.url = f'{"https" if tls else "http"}://127.0.0.1:{self.server.server_port}'
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def respond(self, request, body):
        if request.command == 'POST':
            return self.assume_role(dict(urllib.parse.parse_qsl(body.decode())))
        self.hosts.add(request.headers['Host'].split(':')[0])
        url = urllib.parse.urlsplit(request.path)
        path = f'/{BUCKET}{url.path}' if request.headers['Host'].startswith(BUCKET + '.') else url.path
        bucket, _, key = path[1:].partition('/')
        refusal = self.check_signature(request, body) or self.fault(request.command, key)
        if refusal or bucket != BUCKET:
            return refusal or failure(404, 'NoSuchBucket')
        if request.command == 'PUT':
            if request.headers['Content-MD5'] != base64.b64encode(hashlib.md5(body).digest()).decode():
                return failure(400, 'InvalidRequest')
            self.objects[key] = body
            self.uploads.append(request.headers)
            return 200, b''
        if request.command == 'DELETE':
            self.objects.pop(key, None)
            return 204, b''
        if key:
            return (200, self.objects[key]) if key in self.objects else failure(404, 'NoSuchKey')
        if 'max-keys=' not in url.query:  # some servers then send pages of any size
            return failure(400, 'InvalidArgument')
        return 200, self.page(dict(urllib.parse.parse_qsl(url.query))).encode()

    def page(self, query):
        after = base64.b64decode(query.get('continuation-token', '')).decode()
        keys = sorted(key for key in self.objects if key.startswith(query.get('prefix', '')) and key > after)
        items = ''.join(f'<Contents><Key>{key}</Key><Size>{len(self.objects[key])}</Size></Contents>' for key in keys[:PAGE_SIZE])
        if len(keys) > PAGE_SIZE:
            items += f'<NextContinuationToken>{base64.b64encode(keys[PAGE_SIZE - 1].encode()).decode()}</NextContinuationToken>'
        return f'<ListBucketResult><IsTruncated>{str(len(keys) > PAGE_SIZE).lower()}</IsTruncated>{items}</ListBucketResult>'

    def check_signature(self, request, body):
        fields = dict(part.strip().split('=') for part in request.headers['Authorization'].split(' ', 1)[1].split(','))
        key_id, _, region, *_ = fields['Credential'].split('/')
        if key_id not in self.keys or key_id in self.expired:
            return failure(400, 'ExpiredToken') if key_id in self.expired else failure(403, 'InvalidAccessKeyId')
        secret, token = self.keys[key_id]
        names = {*fields['SignedHeaders'].split(';'), *(name.lower() for name in request.headers if name.lower().startswith('x-amz-'))}
        signed = AWSRequest(request.command, f'http://{request.headers["Host"]}{request.path}',
                            headers={name: request.headers[name] for name in names})
        signed.context['timestamp'] = request.headers['X-Amz-Date']
        auth = S3SigV4Auth(Credentials(key_id, secret), 's3', region)
        expected = auth.signature(auth.string_to_sign(signed, auth.canonical_request(signed)), signed)
        if (fields['Signature'] != expected or request.headers['X-Amz-Security-Token'] != token
                or request.headers['X-Amz-Content-SHA256'] != hashlib.sha256(body).hexdigest()):
            return failure(403, 'SignatureDoesNotMatch')
        return None

    def assume_role(self, form):
        if (form['Action'], form['Version'], form['WebIdentityToken']) != ('AssumeRoleWithWebIdentity', '2011-06-15', self.web_token):
            return 400, b'<ErrorResponse>' + failure(400, 'InvalidIdentityToken')[1] + b'</ErrorResponse>'
        self.roles_assumed += 1
        key_id = f'ROLEKEY{self.roles_assumed}'
        self.keys[key_id] = ('role-secret', 'session/token+=')
        expires = time.strftime('%Y-%m-%dT%H:%M:%SZ', time.gmtime(time.time() + 3600))
        return 200, (f'<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>'
                     f'<AccessKeyId>{key_id}</AccessKeyId><SecretAccessKey>role-secret</SecretAccessKey>'
                     f'<SessionToken>session/token+=</SessionToken><Expiration>{expires}</Expiration>'
                     f'</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>').encode()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.server.shutdown()
        self.server.server_close()
