// Ends logins in every way, for EndedLoginsIT. Usage: node logins.mjs ADDRESS [PICTURES], with PASSWORD, JOIN_LINK and INVITATION in the
// environment.
import assert from "node:assert/strict";
import { launch } from "./chromium.mjs";
import { logIn, newPage } from "./console-user.mjs";
import { inspect } from "./inspect.mjs";
import { request, runSteps } from "./steps.mjs";

const [address, pictures] = process.argv.slice(2);
const { PASSWORD, JOIN_LINK, INVITATION } = process.env;
const setup = { browser: await launch(), address, pictures, problems: [] };

const press = (within, name) => within.getByRole("button", { name, exact: true }).click();
const reads = (page, words) => page.getByText(words).filter({ visible: true }).first().waitFor();
const asksForPassword = (page) => page.locator("input[type=password]").waitFor();
const apiStatus = (page) => page.evaluate(async () => (await fetch("/api/v2/xmpp/user/list", { headers: { "x-trestle": "1" } })).status);

async function secondTab(page, path) {
  const tab = await page.context().newPage();
  await tab.goto(address + path);
  return tab;
}

/** Signs in with the space that a phone's keyboard adds to a word. */
async function signIn(path, name = "dana ") {
  const page = await newPage(setup);
  await page.goto(address + path);
  await page.locator("#user").fill(name);
  await page.locator("#password").fill(PASSWORD);
  await page.keyboard.press("Enter");
  await page.locator("#sign-out").waitFor();
  return page;
}

async function consoleLogoutWhileOffline() {
  const { page } = await logIn(setup, "admin"), other = await secondTab(page, "#/users");
  await reads(other, "dana@");
  await page.context().setOffline(true);
  await press(page, "Log out");
  await reads(page, "The cluster has not confirmed that");
  await reads(other, "You have logged out in another tab");
  await inspect(other, "logged-out", pictures);
  await page.context().setOffline(false);
  assert.equal(await apiStatus(other), 401);
  await page.reload();
  await asksForPassword(page);
}

async function logoutFromADeadNode() {
  const { page } = await logIn(setup, "admin"), spaces = await signIn("spaces");
  await request("KILL");
  await press(page, "Log out");
  await press(spaces, "Sign out");
  await reads(spaces, "The server has not confirmed that");
  await request("START");
  for (const each of [page, spaces]) {
    await each.reload();
    await asksForPassword(each);
  }
  assert.equal(await apiStatus(page), 401);
}

async function lostRoleAndDisabledAccount() {
  for (const [action, cause] of [["DEMOTE AND PROMOTE BOB", "The role of your account was changed"], ["DISABLE BOB", "Your account was disabled"]]) {
    const { page } = await logIn(setup, "bob");
    await request(action);
    await page.getByRole("link", { name: "Users", exact: true }).click();
    await reads(page, cause);
  }
}

async function revokedPage() {
  const page = await signIn("spaces");
  await request("REVOKE DANA");
  await reads(page, "Your session has ended");
  await page.reload();
  await asksForPassword(page);
}

async function signOutInAnotherTab() {
  const page = await signIn("spaces"), other = await secondTab(page, "spaces");
  await other.locator("#add").waitFor();
  await press(page, "Sign out");
  await reads(other, "Your session has ended");
}

async function devicesOfAPasswordAccount() {
  await request("REVOKE DANA");
  const lost = await signIn("spaces"), page = await signIn("devices");
  await reads(page, "This browser");
  await inspect(page, "devices", pictures);
  await press(page, "Log out");
  await inspect(page, "devices-log-out", pictures);
  await press(page.getByRole("dialog"), "Log out");
  await reads(page, "The device is logged out");
  assert.equal(await page.getByRole("listitem").count(), 1);
  await reads(lost, "Your session has ended");
}

async function newPassword() {
  const pages = { join: await signIn("spaces"), devices: await signIn("spaces") };
  for (const page of Object.values(pages)) await page.goto(`${address}invite`); // This page has no session that the server could end.
  await request("SET THE PASSWORD OF DANA");
  for (const [path, page] of Object.entries(pages)) {
    await page.goto(`${address}${path}?user`);
    await asksForPassword(page);
    assert.doesNotMatch(await page.locator("body").innerText(), /Signed in as/);
  }
  await inspect(pages.devices, "devices-sign-in", pictures);
}

async function joinAsOwner() {
  const page = await signIn("spaces");
  await page.getByRole("link", { name: "Join", exact: true }).click();
  await page.locator("#name").fill("Dana");
  await page.keyboard.press("Enter");
  await reads(page, "Nobody else is here yet");
  assert.equal(new URL(page.url()).searchParams.has("user"), false);
  return page;
}

async function loginEndsDuringACall() {
  await request("START THE BRIDGE");
  const revoked = await joinAsOwner();
  await request("REVOKE DANA");
  await reads(revoked, "Your sign-in has ended");
  await inspect(revoked, "call-signed-out", pictures);

  const page = await joinAsOwner();
  await press(await secondTab(page, "spaces"), "Sign out");
  await reads(page, "Your sign-in has ended");
}

async function ordinaryInput() {
  const page = await newPage(setup);
  await page.goto(`${address}${JOIN_LINK}.`);
  await page.getByRole("heading", { name: "Planning" }).waitFor();
  await page.goto(`${address}join`);
  await page.locator("#id").fill("5000");
  await page.reload();
  assert.equal(await page.locator("#id").inputValue(), "5000");
}

async function usedInvitation() {
  const page = await newPage(setup);
  await page.goto(address + INVITATION);
  for (const id of ["password", "again"]) await page.locator(`#${id}`).fill(PASSWORD);
  await page.keyboard.press("Enter");
  await page.locator("#again").waitFor({ state: "detached" });
  // The texts arrive after the server's answer.
  const answered = page.waitForResponse("**/api/invite/lookup");
  await page.route("**/texts/*.json", (route) => answered.then(() => route.continue()));
  await page.reload();
  await reads(page, "The link has expired, has been used");
}

await runSteps(setup, [consoleLogoutWhileOffline, lostRoleAndDisabledAccount, revokedPage, signOutInAnotherTab, devicesOfAPasswordAccount, newPassword,
  logoutFromADeadNode, loginEndsDuringACall, ordinaryInput, usedInvitation]);
