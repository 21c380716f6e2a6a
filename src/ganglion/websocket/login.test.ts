import { expect, test } from "vitest";
import { loginFor } from "./login.ts";

class Account {
  readonly #name: string;

  constructor(name: string) {
    this.#name = name;
  }

  get name() {
    return this.#name;
  }
}

test("the token tells apart users that have only private fields", () => {
  const logins = ["ann", "bob", "ann"].map((name) => loginFor("secret", new Account(name), name));
  expect(logins[1]).not.toBe(logins[0]);
  expect(logins[2]).toBe(logins[0]);
});

test("an instance with an id stays the same user with a new token", () => {
  const user = Object.assign(new Account("ann"), { id: 1 });
  expect(loginFor("secret", user, "new")).toBe(loginFor("secret", user, "old"));
});
