import { expect, test } from "vitest";

import type { ClientCertificate } from "../../../../shared/model/client-certificate.js";
import { addCertificate, checkClientName, revokeCertificates } from "./client-certificates.js";

const certificate = (id: string, name: string, expiresAtMs = 100): ClientCertificate => ({
  id: id.repeat(64),
  name,
  role: "viewer",
  createdAtMs: 0,
  expiresAtMs,
});
const [first, second, other] = [
  certificate("a", "alice"),
  certificate("b", "alice"),
  certificate("c", "bob"),
];
const all = [first, second, other];

test("a name revokes all its certificates, an id revokes one", () => {
  expect(revokeCertificates(all, "alice", 5)).toEqual({
    certificates: [{ ...first, revokedAtMs: 5 }, { ...second, revokedAtMs: 5 }, other],
    revoked: [first, second],
  });
  expect(revokeCertificates(all, "b".repeat(12), 5).revoked).toEqual([second]);
});

test.each(["carol", "b".repeat(11), ""])("%j revokes nothing", (reference) => {
  expect(() => revokeCertificates(all, reference, 5)).toThrow(/client certificate .* not found/);
});

test("a certificate is revoked once", () => {
  const { certificates } = revokeCertificates(all, "bob", 5);
  expect(() => revokeCertificates(certificates, "bob", 6)).toThrow("not found");
});

test("expired certificates leave the list, which is limited", () => {
  const expired = certificate("d", "dave", 4);
  expect(addCertificate([expired, first], second, 5)).toEqual([first, second]);
  const many = Array.from({ length: 500 }, () => first);
  expect(() => addCertificate(many, second, 5)).toThrow("lists 500 client certificates");
});

test.each(["", "local", "a b", "-x", "x".repeat(65), "O=x"])("%j is no name", (name) => {
  expect(() => checkClientName(name)).toThrow("invalid name");
});
