// A local identity provider: oidc-provider, which is certified for OpenID Connect. It accepts any user name, and puts every
// user in the group `team`.
import { createServer } from "node:http";
import Provider from "oidc-provider";

export const CLIENT = { id: "novacron", secret: "a-secret-of-this-test-alone" };

/** Starts the provider for a dashboard at `address`. */
export async function startProvider(address, alg) {
  const server = createServer((asked, response) => provider.callback()(asked, response));
  await new Promise((ready) => server.listen(0, "127.0.0.1", ready));
  const url = `http://127.0.0.1:${server.address().port}`;
  const provider = new Provider(url, {
    clients: [
      {
        client_id: CLIENT.id,
        client_secret: CLIENT.secret,
        redirect_uris: [`${address}/signed-in`],
        // A client without TLS, as in this test, must be registered as a local application.
        application_type: "native",
        grant_types: ["authorization_code", "urn:ietf:params:oauth:grant-type:device_code"],
        id_token_signed_response_alg: alg,
      },
    ],
    claims: { openid: ["sub"], profile: ["preferred_username"], groups: ["groups"] },
    features: { deviceFlow: { enabled: true }, devInteractions: { enabled: true } },
    findAccount: (_, id) => ({ accountId: id, claims: () => ({ sub: id, preferred_username: id, groups: ["team"] }) }),
    ...(alg === "RS256" ? {} : { jwks: { keys: [await fresh(alg)] } }),
  });
  const end = () => {
    server.closeAllConnections();
    server.close();
  };
  return { url, end };
}

async function fresh(alg) {
  const { generateKeyPairSync } = await import("node:crypto");
  const { privateKey } = alg === "ES256" ? generateKeyPairSync("ec", { namedCurve: "P-256" }) : generateKeyPairSync("ed25519");
  return { ...privateKey.export({ format: "jwk" }), use: "sig", alg };
}
