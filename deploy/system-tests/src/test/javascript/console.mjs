// Uses the management pages of one node, and prints one line for each step that passed. ConsolePagesIT prepares the node.
// Usage: node console.mjs ADDRESS [DIRECTORY FOR SCREENSHOTS], with PASSWORD and FILES (a directory of keys) in the environment.
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { launch } from "./chromium.mjs";
import { logIn, PHONE } from "./console-user.mjs";
import { inspect } from "./inspect.mjs";
import { request, runSteps } from "./steps.mjs";

const [address, pictures] = process.argv.slice(2);
const MARKUP = "<img src=x onerror=alert(1)>";
const PATHS = ["nodes", "incidents", "backups", "operators", "users", "users/import", "users/groups", "users/links", "users/access?jid=alice%40trestle.test", "sessions", "spaces", "history",
  "rooms", "spam", "bridges", "relays", "federation", "certificates", "log"];
const setup = { browser: await launch(), address, pictures, problems: [] };
const { page, dialog, button, text, row, open, finish, picture } = await logIn(setup, "admin");

const csv = (content, encoding = "utf8") => ({ name: "users.csv", mimeType: "text/csv", buffer: Buffer.from(content, encoding) });
const fileName = (path) => path.split("?")[0].replaceAll("/", "-");
const focused = () => page.evaluate(() => document.activeElement.getAttribute("aria-label") ?? document.activeElement.textContent);

async function importUsers() {
  await open("Users");
  await page.getByRole("link", { name: "Import" }).click();
  await page.getByLabel("CSV file").setInputFiles(csv("Email,Department\nbob@trestle.test,Sales\n"));
  await page.getByRole("alert").getByText(/password/).waitFor();

  await page.getByLabel("CSV file").setInputFiles(csv("x".repeat(5 << 20)));
  await page.getByRole("alert").getByText("too large").waitFor();

  const names = ["amina", "chen", "diego", "elif", "farid", "grace"].flatMap((first) =>
    ["berg", "costa", "haddad", "ito", "kim", "lopez", "novak", "okafor", "patel", "weber"].map((last) => `${first}.${last}@trestle.test;${last} password`));
  const lines = ["\uFEFFEmail;Password", "alice@trestle.test;another one", "nobody@elsewhere.example;secret", ...names];
  await page.getByLabel("CSV file").setInputFiles(csv(lines.join("\r\n"), "utf16le"));
  await row("alice@trestle.test").getByText("Unchanged").waitFor();
  await row("Line 3").getByText("its domain is not served here").waitFor();
  await picture("import");
  await page.getByLabel("Also set the passwords").check();
  await row("alice@trestle.test").getByText("New password").waitFor();
  await page.getByLabel("Also set the passwords").uncheck();
  await request("EXPECT 2 USERS");
  await button("Start the import (60)").click();
  await text("Some lines were not imported");
  await request("EXPECT 62 USERS");
}

async function searchUsers() {
  await open("Users");
  await text("1–25 of 62");
  await button("Next").click();
  await text("26–50 of 62");
  await page.keyboard.press("Enter"); // The button has kept the focus.
  await text("51–62 of 62");
  await page.reload();
  await row("grace.weber@trestle.test").waitFor();
  await page.getByRole("searchbox").fill("HADDAD");
  await row("amina.haddad@trestle.test").waitFor();
  assert.equal(await row("@trestle.test").count(), 6);
  await page.getByRole("searchbox").fill(MARKUP);
  await button("Clear the search").click();
  await text("1–25 of 62");
}

async function addUserByKeyboard() {
  await button("Add user").focus();
  await page.keyboard.press("Enter");
  await page.keyboard.type("alice");
  await page.keyboard.press("Tab");
  await page.keyboard.type("carol's #1 password");
  await page.keyboard.press("Enter");
  await dialog.getByRole("alert").getByText("alice@trestle.test already exists").waitFor();
  await picture("add-user");
  await dialog.getByLabel("Address").fill("Carol");
  await page.keyboard.press("Enter");
  await row("carol@trestle.test").waitFor();
  await request("EXPECT CAROL LOGS IN");
  assert.equal(await focused(), "Add user");
}

async function changeUser() {
  await page.getByRole("searchbox").fill("bob");
  await button("Disable: bob@trestle.test").click();
  await finish("Disable");
  await row("bob@trestle.test").getByText("disabled", { exact: true }).waitFor();
  assert.equal(await focused(), "Enable: bob@trestle.test");
  await request("EXPECT BOB IS LOCKED OUT");
  await page.getByRole("searchbox").fill("");
  await button("Change role: amina.costa@trestle.test").click();
  await dialog.getByRole("checkbox").check();
  await finish("Save");
  await row("amina.costa@trestle.test").getByText("Administrator").waitFor();
  await picture("users");
  await page.getByLabel("Kind of account").selectOption("Disabled accounts");
  await row("amina.costa").waitFor({ state: "detached" });
  await button("Reset password: bob@trestle.test").click();
  await button("Generate").click();
  assert.match(await dialog.getByLabel("New password").inputValue(), /^([a-z2-9]{5}-){3}[a-z2-9]{5}$/);
  await dialog.getByLabel("New password").fill("bob's new password");
  await finish("Reset password");
  await button("Enable: bob@trestle.test").click();
  await button("Clear the search").click();
  await request("EXPECT BOB LOGS IN");

  await page.getByRole("searchbox").fill("carol");
  await button("Delete: carol@trestle.test").click();
  assert.equal(await dialog.getByRole("button", { name: "Delete" }).isEnabled(), false);
  await dialog.getByLabel("to confirm").fill("carol@trestle.test");
  await finish("Delete");
  await button("Clear the search").waitFor();
  await request("EXPECT 62 USERS");
}

async function sessions() {
  await open("Sessions");
  await text("1–25 of 27");
  await row(MARKUP).waitFor();
  await page.getByRole("table", { name: "Refused logins" }).getByText("bob@trestle.test").waitFor();
  await button("Next").click();
  await row("cb1.trestle.test").getByText("active bridge").waitFor();
  await picture("sessions");
  await button("Previous").click();
  await text("1–25 of 27");
  await page.getByRole("searchbox").fill("DEVICE24");
  await button("Disconnect: alice@trestle.test/device24").click();
  await finish("Disconnect");
  await request("EXPECT DEVICE24 IS DISCONNECTED");
  await button("Clear the search").click();
  await text("1–25 of 26");
}

async function rooms() {
  await open("Rooms");
  await row("team@conference.trestle.test").waitFor();
  await picture("rooms");
  await button("Details: team@conference.trestle.test").click();
  await dialog.getByRole("row").filter({ hasText: MARKUP }).getByText("Moderator").waitFor();
  await picture("room");
  await page.keyboard.press("Escape");
  await page.getByRole("searchbox").fill("sales");
  await row("team@").waitFor({ state: "detached" });
  await button("Delete: sales@conference.trestle.test").click();
  await dialog.getByLabel("to confirm").fill("sales");
  await finish("Delete");
  await button("Clear the search").waitFor();
}

async function spam() {
  await request("REPORT SPAM");
  await open("Spam");
  await row("pills@spam.test").waitFor();
  await button("Change").click();
  await dialog.getByLabel("Strangers who may").selectOption("local");
  await finish("Save");
  await page.getByText("only if they have an account").waitFor();
  await picture("spam");
  await button("Details: pills@spam.test, reported by alice@trestle.test").click();
  await dialog.getByText(MARKUP).waitFor();
  await picture("spam-report");
  await page.keyboard.press("Escape");
  await button("Delete: pills@spam.test, reported by alice@trestle.test").click();
  await finish("Delete");
  await row("pills@").waitFor({ state: "detached" });
  await button("Disable: bob@trestle.test, reported by alice@trestle.test").waitFor();
}

/** The route of the partner leads to a closed port of the node's own host, so that its link is down. */
async function federation() {
  await open("Federation");
  await page.getByText("xmpp federation mode allow-list").waitFor();
  await request("SEND TO A PARTNER");
  await open("Rooms");
  await open("Federation");
  await row("partner.test").getByText("down", { exact: true }).waitFor();
  await picture("federation");
  await button("Test: partner.test").click();
  await dialog.getByText("cannot connect to").first().waitFor();
  await picture("federation-test");
  await finish("Close");
}

async function bridges() {
  await open("Call bridges");
  await row("cb1.trestle.test").getByText("connected", { exact: true }).waitFor();
  await button("Add call bridge").click();
  await dialog.getByLabel("Name").fill("cb2");
  await page.keyboard.press("Enter");
  const secret = (await dialog.locator("code").innerText()).trim();
  await finish("Close");
  await button("Show secret: cb2").click();
  await dialog.getByText(secret).waitFor();
  await finish("Close");
  await button("Permissions: cb2").click();
  await dialog.getByRole("checkbox").check();
  await finish("Save");
  await row("cb2.trestle.test").getByText("yes").waitFor();
  await picture("bridges");
  await button("Delete: cb2").click();
  await dialog.getByLabel("to confirm").fill("cb2");
  await finish("Delete");
  await row("cb2.trestle.test").waitFor({ state: "detached" });
  await button("Test: cb1").click();
  await dialog.getByRole("row").filter({ hasText: "knows the secret" }).getByText("passed").waitFor();
  await dialog.getByRole("status").getByText("failed").waitFor(); // The domain has no SRV records.
  await picture("bridge-test");
  await finish("Close");
}

async function gateways() {
  await open("Call bridges");
  await button("Add call bridge").click();
  await dialog.getByLabel("Name").fill("irc");
  await page.keyboard.press("Enter");
  await dialog.locator("code").waitFor();
  await finish("Close");
  await button("Make gateway: irc").click();
  await dialog.getByLabel("to confirm").fill("irc");
  await finish("Make gateway");
  await page.getByRole("table", { name: "Gateways" }).getByText("irc.trestle.test").waitFor();
  await button("Delete: irc").click();
  await dialog.getByLabel("to confirm").fill("irc");
  await finish("Delete");
  await text("No gateway yet");

  await button("Add gateway").click();
  await dialog.getByLabel("Name").fill("sms");
  await page.keyboard.press("Enter");
  const secret = (await dialog.locator("code").innerText()).trim();
  await finish("Close");
  await button("Show secret: sms").click();
  await dialog.getByText(secret).waitFor();
  await finish("Close");
  await button("Permissions: sms").click();
  for (const label of ["contact lists", "Upload files", "other servers"]) await dialog.getByLabel(label).check();
  await picture("gateway-permissions");
  await finish("Save");
  await row("sms.trestle.test").filter({ hasText: "roster upload" }).getByText("yes").waitFor();
  await picture("gateways");
}

async function relays() {
  await open("Relays");
  await button("Test the relays").click();
  await dialog.getByRole("row").filter({ hasText: "UDP" }).getByText("passed").waitFor();
  await finish("Close");
  await button("Set the public address").click();
  await dialog.getByLabel("Public address").fill("not an address");
  await page.keyboard.press("Enter");
  await dialog.getByRole("alert").waitFor();
  await finish("Cancel");
  await button("Disable").click();
  await finish("Disable");
  await button("Enable").click();
  await page.getByRole("table", { name: "Relays" }).getByText("running").waitFor();
  await picture("relays");
}

async function certificates() {
  /** Fills in the upload form. */
  async function choose(certificate, key) {
    await dialog.getByLabel("Certificate", { exact: true }).setInputFiles(`${process.env.FILES}/${certificate}.crt`);
    await dialog.getByLabel("Private key").setInputFiles(`${process.env.FILES}/${key}.key`);
  }
  await open("Certificates");
  await text("self-signed");
  await button("Upload certificate").click();
  await dialog.getByLabel("Install for").selectOption("All nodes: clients of example.net");
  await choose("users", "sales");
  await dialog.getByText("chat.example.net").waitFor();
  await button("Install").click();
  await dialog.getByRole("alert").getByText(/users\.crt/).waitFor();
  await choose("users", "users");
  await picture("upload");
  await button("Install").click();
  await row("Clients of example.net").getByText("users.crt").waitFor();

  await button("Upload certificate").click();
  await choose("sales", "sales");
  await button("Install").click();
  await dialog.getByRole("alert").getByText(/not for trestle\.test/).waitFor();
  await dialog.getByLabel("although clients would refuse").check();
  await button("Install").click();
  await dialog.getByText(/is not for/).first().waitFor();
  await finish("Close");
  await row("XMPP, call bridges and HTTPS").getByText("sales.crt").waitFor();
  await text(/clients of trestle\.test refuse/);
  await picture("certificates");
}

async function spaces() {
  await open("Spaces");
  await text("No spaces yet");
  for (const name of ["Weekly planning", MARKUP]) {
    await button("Add space").click();
    await dialog.getByLabel("Name").fill(name);
    await dialog.getByLabel("Passcode").fill("2468");
    await page.keyboard.press("Enter");
    await dialog.getByText(/\/join\/\d+\?secret=/).waitFor();
    await finish("Close");
  }
  await button("Edit: Weekly planning").click();
  await dialog.getByLabel("Call ID").fill("5000");
  await dialog.getByLabel("Owner").fill("alice@trestle.test");
  await picture("space");
  await button("Save").click();
  await dialog.getByText("2468", { exact: true }).waitFor();
  await finish("Close");
  await button(`Edit: ${MARKUP}`).click();
  await dialog.getByLabel("Owner").fill("alice@trestle.test");
  await dialog.getByLabel("Use a waiting room").check();
  await button("Save").click();
  await dialog.getByText("2468", { exact: true }).waitFor();
  await finish("Close");
  await page.reload();
  await button(`Edit: ${MARKUP}`).click();
  if (!(await dialog.getByLabel("Use a waiting room").isChecked())) throw new Error("the waiting room was not saved");
  await finish("Cancel");
  await button(`Delete: ${MARKUP}`).click();
  await dialog.getByLabel("to confirm").fill(MARKUP);
  await finish("Delete");
  await row(MARKUP).waitFor({ state: "detached" });
  await button("Invitation: Weekly planning").click();
  await dialog.getByText("/join/5000?secret=").waitFor();
  await finish("Close");
  await text("Nobody can join");
  await request("START THE BRIDGE");
}

async function liveCall() {
  await request("EXPECT THE BRIDGE");
  await open("Spaces");
  const guest = await page.context().newPage();
  await guest.goto(`${address}join/5000`);
  await guest.locator("#passcode").fill("2468");
  await guest.locator("#name").fill("Zo\u00eb");
  await guest.keyboard.press("Enter");
  await guest.getByRole("heading", { name: "Nobody else is here yet" }).waitFor();
  await page.bringToFront();
  await button("Lock: Weekly planning").click();
  await button("Unlock: Weekly planning").waitFor();
  await guest.getByText("Locked", { exact: true }).waitFor();
  await picture("spaces");
  await button("Participants: Weekly planning").click();
  await dialog.getByText("Zo\u00eb").waitFor();
  await finish("Close");
  await page.getByRole("link", { name: "Cluster", exact: true }).click();
  await figure("calls", 1);
  await figure("in calls", 1);
  await open("Spaces");
  await button("End call: Weekly planning").click();
  await finish("End call");
  await guest.getByRole("heading", { name: "The call has ended" }).waitFor();
  await guest.close();
  await text("No call is in progress");
}

/** Waits until the dashboard shows this number. */
const figure = (name, value) => page.locator(".busy div").filter({ hasText: new RegExp(`^${name}${value}$`) }).waitFor();

async function callHistory() {
  await open("Call history");
  await button("Participants: Weekly planning").click();
  await dialog.getByRole("row").filter({ hasText: "Zo\u00eb" }).getByText("call ended").waitFor();
  await check(page, "history-participants");
  await finish("Close");

  await button("Export as CSV").click();
  await dialog.getByLabel("One line for each").selectOption("Participant");
  await check(page, "history-export");
  const [download] = await Promise.all([page.waitForEvent("download"), dialog.getByRole("button", { name: "Export as CSV" }).click()]);
  assert.match(readFileSync(await download.path(), "utf8"), /"Weekly planning","5000",.*"Zo\u00eb".*"callEnded"\r\n$/);
  await finish("Close");

  await button("Change the retention").click();
  await dialog.getByLabel("Retention in days").fill("90");
  await finish("Save");
  await page.locator(".facts").getByText("90").waitFor();
  await button("Set the webhook").click();
  await dialog.getByLabel("URL").fill("https://127.0.0.1:1/calls");
  await dialog.getByRole("button", { name: "Save" }).click();
  await dialog.getByText(/^[0-9a-f]{64}$/).waitFor();
  await finish("Close");
  await text("Undelivered events");
}

async function endAccess() {
  await open("Users");
  await page.getByRole("searchbox").fill("amina.costa");
  await page.getByRole("link", { name: "Review: amina.costa@trestle.test" }).click();
  await page.locator("main").getByText("Administrator", { exact: true }).waitFor();
  await button("End all access").click();
  await dialog.getByLabel("to confirm").fill("amina.costa@trestle.test");
  await check(page, "access-end");
  await dialog.getByRole("button", { name: "End all access" }).click();
  await page.locator("main").getByText("disabled", { exact: true }).waitFor();
  await page.locator("main").getByText("Administrator", { exact: true }).waitFor({ state: "detached" });
}

/** Checks what a page shows with axe-core, and restores its size and color scheme. */
async function check(shown, name) {
  const before = shown.viewportSize();
  await shown.evaluate(() => document.querySelector(".toast")?.remove());
  await inspect(shown, name, pictures);
  await shown.setViewportSize(before);
  await shown.emulateMedia({ colorScheme: "light" });
}

async function accessibility() {
  for (const path of PATHS) {
    await visit({ page }, path);
    await check(page, `checked-${fileName(path)}`);
  }
  for (const [path, loaded] of [["", ".log li"], ["doctor", ".questions li"], ["commands", ".verbs a"], ["do/xmpp/user/add", ".form"]]) {
    await page.goto(`${address}#/${path}`);
    await page.locator(loaded).first().waitFor();
    await check(page, `checked-${fileName(path) || "dashboard"}`);
  }
  const phone = await logIn(setup, "admin", { viewport: PHONE });
  assert.equal(await phone.page.getByRole("navigation", { name: "Pages", exact: true }).isVisible(), false);
  await phone.button("Menu").click();
  await check(phone.page, "checked-menu");
  await phone.open("Rooms");
  assert.equal(await phone.button("Menu").getAttribute("aria-expanded"), "false");
  await phone.button("Log out").click();
  await phone.page.locator("input[type=password]").waitFor();
  await check(phone.page, "checked-login");
  await phone.page.context().close();
}

async function log() {
  await open("Log");
  await page.getByRole("searchbox").fill("ONERROR");
  await row(`/${MARKUP}" logged in`).waitFor();
  await page.getByLabel("Level").selectOption("Warnings and errors");
  await button("Clear the search").click();
  await row(/info/).first().waitFor();
  await picture("log");
}

async function charts() {
  await page.getByRole("link", { name: "Cluster", exact: true }).click();
  const response = page.waitForResponse((each) => each.url().endsWith("/xmpp/rates?last=900s"));
  await page.getByRole("radio", { name: "1 hour" }).focus();
  await page.keyboard.press("ArrowLeft");
  await response;
  const chart = page.getByRole("slider", { name: "Logins per minute" });
  // An hour has four time labels, and 15 minutes have three.
  await page.waitForFunction(() => document.querySelectorAll("#chart-logins .time-label").length === 3);
  assert.match((await chart.locator(".time-label").allTextContents()).join(), /^(\d\d:\d[05],?){3}$/);
  assert.equal((await chart.locator(".value-label").allTextContents())[0], "0");
  await picture("dashboard");
  await chart.press("Home");
  assert.equal(await chart.getAttribute("aria-valuenow"), "0");
}

/** The node has neither an edge nor a CA, so the page gets the responses that DialoguesTest verifies for these commands. */
async function edgesAndAcme() {
  assert.equal(await page.getByRole("heading", { name: "Edges" }).count(), 0);
  const directory = "../../../../../xmpp-server/src/test/dialogues/console";
  const lines = readdirSync(directory).flatMap((file) => readFileSync(`${directory}/${file}`, "utf8").split("\n"));
  const response = (start) => JSON.parse(lines.find((line) => line.startsWith(start)));
  const acme = response('{"enabled":true,"directory":');
  await page.route("**/api/v2/pki/acme/status", (route) => route.fulfill({ json: acme }));
  const status = { ...response('{"edges":[{'), unresponsiveNodes: [] };
  const [edge] = status.edges;
  edge.tunnels = [{ ...edge.tunnels[0], up: true }, { node: "node2", up: false, lastError: "connection refused" }];
  edge.relay = { running: true, allocations: 4 };
  await page.route("**/api/v2/edge/status", (route) => route.fulfill({ json: status }));
  // The node's real number varies, because the closed page of the call's guest may not have released its allocation.
  await page.route("**/api/v2/xmpp/load", async (route) => {
    const load = await (await route.fetch()).json();
    Object.assign(load.nodes[0], { relaysUdp: 1, relaysTcp: 0, relaysTls: 0 });
    await route.fulfill({ json: load });
  });
  await page.reload();
  await row(edge.name).getByText("1 of 2 up").waitFor();
  await figure("relay allocations", 5);
  await text(`From node2 to ${edge.name}: connection refused`);
  await open("Certificates");
  await row(status.published[0].name).waitFor();
  await text(acme.directory);
  await picture("acme");
  await button("Renew now").click();
  await dialog.getByRole("button", { name: "Renew now" }).click();
  await dialog.getByRole("alert").getByText(/acme/i).waitFor(); // The real node refuses.
}

async function lostConnection() {
  await open("Rooms");
  await row("team@").waitFor();
  await page.context().setOffline(true);
  await button("Refresh").click();
  await page.getByRole("alert").getByText("The node does not respond").waitFor();
  await picture("offline");
  await page.context().setOffline(false);
  await button("Try again").click();
  await page.getByRole("alert").waitFor({ state: "detached" });
}

/** Opens a page and waits until all of its sections have loaded. */
async function visit(user, path) {
  await user.page.evaluate((hash) => {
    document.querySelector("main").replaceChildren();
    location.hash = hash;
  }, `#/${path}`);
  await user.page.waitForFunction(() => document.querySelector(".manage h1") && !document.querySelector("[aria-busy]"));
  assert.deepEqual(await user.page.getByRole("alert").allInnerTexts(), [], path);
}

async function readOnlyAccount() {
  const auditor = await logIn(setup, "auditor");
  const harmless = /^(First|Previous|Next|Last|Refresh|Copy|Test|Test the relays|Participants|Quality)$/;
  for (const path of PATHS) {
    await visit(auditor, path);
    await auditor.text("Read-only account");
    assert.deepEqual((await auditor.page.locator("main button").allInnerTexts()).filter((label) => !harmless.test(label)), [], path);
  }
  const status = await auditor.page.evaluate(async () => (await fetch("/api/v2/xmpp/user/disable",
    { method: "POST", headers: { "x-trestle": "1", "content-type": "application/json" }, body: '{"jid":"alice@trestle.test"}' })).status);
  assert.equal(status, 403);
  await auditor.page.context().close();
}

async function languagesOnAPhone() {
  for (const [locale, colorScheme] of [["fr", "light"], ["zh-TW", "light"], ["ar", "dark"]]) {
    const user = await logIn(setup, "admin", { locale, colorScheme, viewport: PHONE });
    for (const path of PATHS) {
      await visit(user, path);
      const found = await user.page.evaluate(() => ({
        direction: document.dir,
        overflow: document.documentElement.scrollWidth - document.documentElement.clientWidth,
        unlabelled: [...document.querySelectorAll("input, select")].filter((each) => !each.labels.length && !each.ariaLabel).length,
        textKeys: document.querySelector("main").innerText.match(/\b(session|import|muc|history|access\.kind|certificate\.use)\.[a-z]+/g),
        markup: document.querySelectorAll("img").length }));
      assert.deepEqual(found, { direction: locale === "ar" ? "rtl" : "ltr", overflow: 0, unlabelled: 0, textKeys: null, markup: 0 }, `${locale} ${path}: ${JSON.stringify(found)}`);
      await user.picture(`${locale}-${fileName(path)}`);
    }
    await user.page.context().close();
  }
}

await runSteps(setup, [importUsers, searchUsers, addUserByKeyboard, changeUser, sessions, rooms, spam, bridges, gateways, federation, relays, spaces, log,
  lostConnection, certificates, liveCall, callHistory, endAccess, readOnlyAccount, languagesOnAPhone, accessibility, charts, edgesAndAcme]);
