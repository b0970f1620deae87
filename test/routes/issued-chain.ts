/** A certificate for `shop.test` with two intermediates. `public` is the same from a public authority. */
import "reflect-metadata"; // @peculiar/x509 does not load without it

import * as x509 from "@peculiar/x509";

import { newKeys, privateKeyPem, SIGNING_ALGORITHM } from "../../shared/certificate-request.js";

export async function issuedChain() {
  const keys = {
    root: await newKeys(),
    upper: await newKeys(),
    lower: await newKeys(),
    leaf: await newKeys(),
  };
  type Name = keyof typeof keys;
  const issue = async (subject: Name, issuer: Name, ...extensions: x509.Extension[]) => {
    const certificate = await x509.X509CertificateGenerator.create({
      subject: `CN=${subject}`,
      issuer: `CN=${issuer}`,
      publicKey: keys[subject].publicKey,
      signingKey: keys[issuer].privateKey,
      signingAlgorithm: SIGNING_ALGORITHM,
      notBefore: new Date(0),
      notAfter: new Date("2100-01-01"),
      extensions,
    });
    return `${certificate.toString("pem")}\n`;
  };
  const authority = new x509.BasicConstraintsExtension(true);
  const name = new x509.SubjectAlternativeNameExtension([{ type: "dns", value: "shop.test" }]);
  const transparency = new x509.Extension("1.3.6.1.4.1.11129.2.4.2", false, Uint8Array.of(4, 0));
  return {
    root: await issue("root", "root", authority),
    upper: await issue("upper", "root", authority),
    lower: await issue("lower", "upper", authority),
    leaf: await issue("leaf", "lower", name),
    public: await issue("leaf", "lower", name, transparency),
    key: await privateKeyPem(keys.leaf.privateKey),
  };
}
