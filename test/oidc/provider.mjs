// Runs npm's oidc-provider. Any password is right, and the login name lists the user's groups: ann+shop+lab.
// usage: node provider.mjs PACKAGES PORT CERTIFICATES SECRET REDIRECT_URI...
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';

const [packages, port, certificates, secret, ...redirects] = process.argv.slice(2);
const { default: Provider } = await import(`${packages}/node_modules/oidc-provider/lib/index.js`);
const provider = new Provider(`https://localhost:${port}`, {
  clients: [
    { client_id: 'burrow-ui', client_secret: secret, redirect_uris: redirects },
    { client_id: 'batch', client_secret: 'batch', grant_types: ['client_credentials'], redirect_uris: [], response_types: [] },
  ],
  pkce: { required: () => true },
  claims: { openid: ['sub'], groups: ['groups', 'preferred_username'] },
  findAccount(_, sub) {
    const [name, ...groups] = sub.split('+');
    return { accountId: sub, claims: () => ({ sub, groups, preferred_username: name }) };
  },
  features: {
    clientCredentials: { enabled: true },
    resourceIndicators: { getResourceServerInfo: () => ({ scope: 'send', audience: 'burrow', accessTokenFormat: 'jwt' }) },
  },
});
provider.use((context, next) => {
  context.set('Content-Security-Policy', "default-src 'unsafe-inline'"); // its sample pages would load an external font
  return next();
});
const tls = { cert: readFileSync(`${certificates}/http.pem`), key: readFileSync(`${certificates}/http.key`) };
createServer(tls, provider.callback()).listen(Number(port), '127.0.0.1');
