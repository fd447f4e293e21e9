// An operator's routine work on three nodes, which then fail one by one, for RoutineWorkIT. Usage: node routine.mjs ADDRESS [PICTURES],
// with PASSWORD and BACKUPS (a directory) in the environment.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { launch } from "./chromium.mjs";
import { DESKTOP, logIn, PHONE } from "./console-user.mjs";
import { inspect } from "./inspect.mjs";
import { request, runSteps } from "./steps.mjs";
import { until } from "./wait.mjs";

const [address, pictures] = process.argv.slice(2);
const PASSPHRASE = "a passphrase for backups";
const setup = { browser: await launch(), address, pictures, problems: [] };
const { page, dialog, button, text, row, open, finish } = await logIn(setup, "admin");
page.on("request", (sent) => /passphrase|password=/.test(sent.url()) && setup.problems.push(`a secret is in ${sent.url()}`));

const headline = (words) => page.getByRole("heading", { level: 1, name: words }).waitFor();
const submit = (name) => dialog.getByRole("button", { name, exact: true }).click();
const openDashboard = () => page.getByRole("link", { name: "Cluster", exact: true }).click();

async function openCommand(words, query = "") {
  await page.goto(`${address}#/do/${words.replaceAll(" ", "/")}${query}`);
  await headline(words);
}

async function check(name) {
  await page.evaluate(() => document.querySelector(".toast")?.remove());
  await inspect(page, name, pictures);
  await page.setViewportSize(DESKTOP);
  await page.emulateMedia({ colorScheme: "light" });
}

async function downloadOf(action) {
  const [download] = await Promise.all([page.waitForEvent("download"), action()]);
  return { name: download.suggestedFilename(), mimeType: "application/octet-stream", buffer: readFileSync(await download.path()) };
}

async function firstDashboard() {
  await openDashboard();
  await headline("Cluster is healthy");
  await check("dashboard");
  await open("Call bridges");
  await button("Test: cb1").click();
  await dialog.getByText("need no DNS records").first().waitFor();
  await dialog.getByRole("status").getByText("passed").waitFor();
  await finish("Close");
}

async function backups() {
  await open("Backups");
  await button("Download a backup").click();
  await dialog.getByLabel("Passphrase", { exact: true }).fill(PASSPHRASE);
  await dialog.getByLabel("Repeat").fill("another one");
  assert.equal(await dialog.locator("form").evaluate((form) => form.checkValidity()), false);
  await dialog.getByLabel("Repeat").fill(PASSPHRASE);
  const file = await downloadOf(() => page.keyboard.press("Enter"));
  await text("No node keeps this file");
  await check("backup-download");
  await finish("Close");

  await button("Check a backup").click();
  await dialog.getByLabel("File").setInputFiles(file);
  await dialog.getByLabel("Passphrase").fill(PASSPHRASE);
  await submit("Check a backup");
  await text("intact; this node can load it");
  await finish("Close");

  await request("ADD A USER");
  await openCommand("backup rollback");
  await page.locator("#field-backup-file").setInputFiles(file);
  await page.locator("#field-password").fill(PASSPHRASE);
  await button("Run").click();
  await text("Preview: nothing was changed");
  assert.equal(await page.getByRole("alert").count(), 0);
  await check("rollback-preview");

  await openCommand("backup check");
  assert.equal(await page.getByPlaceholder("on the node").count(), 0);
  await page.locator("#field-password").fill(PASSPHRASE);
  await button("Show").click();
  await page.getByRole("alert").getByText("backup-file").waitFor();

  await openCommand("backup snapshot", "?name=by-form");
  for (const id of ["#field-password", "#repetition"]) await page.locator(id).fill(PASSPHRASE);
  assert.equal((await downloadOf(() => button("Run").click())).name, "by-form.bak");
}

async function scheduledBackup() {
  await open("Backups");
  await button("Schedule daily backups").click();
  await dialog.getByLabel("Destination").fill(process.env.BACKUPS);
  for (const field of await dialog.locator("[type=password]").all()) await field.fill(PASSPHRASE);
  await submit("Save");
  await finish("Close");
  const name = await page.locator(".facts").getByText(/\.bak$/).innerText();
  assert.ok(readFileSync(`${process.env.BACKUPS}/${name}`).length > 0);
  await check("backups");
  await request("DELETE THE BACKUPS");
  await page.locator(".notice.care").getByText(name.replace(".bak", "")).waitFor();
  assert.equal(await page.locator("main .well").count(), 0);
  await button("Back up now").click();
  await submit("Back up now");
  await finish("Close");
  await page.locator("main .well time").waitFor();
}

async function operators() {
  await open("Operators");
  await button("Add operator").click();
  await page.keyboard.type("eyes");
  await submit("Generate");
  await check("operator-add");
  await finish("Add");
  await row("eyes").getByText("Auditor").waitFor();
  await button("Change role: eyes").click();
  await dialog.getByLabel("Role").selectOption("api");
  await finish("Save");
  await row("eyes").getByText("Program").waitFor();
  await check("operators");
  await button("Delete: admin").click();
  await text("This is your own account");
  await finish("Cancel");
  await button("Delete: eyes").click();
  await dialog.getByLabel("to confirm").fill("eyes");
  await finish("Delete");
  await row("eyes").waitFor({ state: "detached" });
}

async function bridgeTraffic() {
  await open("Call bridges");
  const received = async () => Number(await page.getByRole("table", { name: "Traffic" }).locator("[data-label='Stanzas to it']").innerText());
  const before = await received();
  await request("SEND THREE MESSAGES TO THE BRIDGE");
  await until("the page counts them", async () => await received() >= before + 3);
}

async function secretRotation() {
  await button("Rotate secret: cb1").click();
  await submit("Rotate secret");
  assert.match(await dialog.locator("code").innerText(), /\S{16}/);
  await check("rotation-start");
  await finish("Close");
  await row("cb1.").getByText("old secret still valid").waitFor();
  await row("cb1.").getByText("connected", { exact: true }).waitFor();
  await check("bridges");
  await button("Retire old secret: cb1").click();
  await text("These programs still use the old secret");
  await submit("Retire old secret");
  await dialog.getByRole("alert").waitFor();
  await check("rotation-retire");
  await request("RECONNECT WITH THE NEW SECRET");
  await finish("Retire old secret");
  await button("Rotate secret: cb1").waitFor();
}

async function harmlessForms() {
  for (const words of ["user add", "user role"]) {
    await openCommand(words);
    assert.equal(await page.locator("select").evaluate((choice) => choice.validity.valueMissing), true, words);
  }
  await openCommand("xmpp callbridge set-secret", "?name=cb1&secret=planted");
  assert.equal(await page.locator("#field-secret").inputValue(), "");
  await button("Generate").click();
  await button("Run").click();
  await dialog.getByText("cb1 is disconnected at once").waitFor();
  await finish("Cancel");
}

async function unansweredRequests() {
  await page.route("**/commands.json", (route) => route.abort());
  await page.goto(`${address}#/doctor`);
  await page.reload();
  await page.locator(".questions li").first().waitFor();
  await page.unroute("**/commands.json");
  await page.route("**/xmpp/user/list", (route) => route.abort());
  await openCommand("xmpp user list");
  await page.getByRole("alert").getByText("The node does not respond").waitFor();
  await page.unroute("**/xmpp/user/list");
}

async function settingsExport() {
  await openCommand("settings export");
  const shown = await page.locator("pre").textContent();
  assert.match(shown, /\n/);
  assert.equal(String((await downloadOf(() => page.getByRole("link", { name: "Download settings.conf" }).click())).buffer), shown);
  await check("settings-export");
}

/** Opens each page at the width of a phone, and opens and leaves the dialog of its main action. */
async function keyboardAlone() {
  const phone = (await logIn(setup, "admin", { viewport: PHONE })).page;
  const tabTo = async (target) => {
    for (let presses = 0; !await target.evaluate((element) => element === document.activeElement); presses++) {
      assert.ok(presses < 300, `the keyboard does not reach ${target}`);
      const isAhead = await target.evaluate((element) => document.activeElement.compareDocumentPosition(element) & Node.DOCUMENT_POSITION_FOLLOWING);
      await phone.keyboard.press(isAhead ? "Tab" : "Shift+Tab");
      assert.ok(await phone.evaluate(() => document.activeElement.checkVisibility()), "the focus is on something invisible");
    }
  };
  for (const link of await phone.locator("#nav a").all()) {
    await tabTo(phone.locator(".nav-toggle"));
    await phone.keyboard.press("Enter");
    await tabTo(link);
    await phone.locator("main").evaluate((main) => main.replaceChildren());
    await phone.keyboard.press("Enter");
    await phone.waitForFunction(() => document.querySelector("main h1") && !document.querySelector("[aria-busy]"));
    assert.ok(await phone.evaluate(() => document.documentElement.scrollWidth <= innerWidth), `${phone.url()} is wider than the screen`);
    for (const action of await phone.locator(".page-header button.main").all()) {
      await tabTo(action);
      await phone.keyboard.press("Enter");
      await phone.locator("dialog :focus").waitFor();
      await phone.keyboard.press("Escape");
      await phone.locator("dialog").waitFor({ state: "detached" });
    }
  }
}

async function drain() {
  await open("Nodes");
  await button("Drain node1").click();
  await check("node-drain");
  await finish("Drain node1");
  await row("node1").getByText("draining").waitFor();
  await request("EXPECT A DRAIN");
  await check("nodes");
  await button("End the drain of node1").click();
  await text("not draining");
  await openCommand("node drain", "?value=off");
  await button("Run").click();
  await page.locator(".result").waitFor();
  await openDashboard();
  await headline("Cluster is healthy");
}

async function alarmAndWebhook() {
  await open("Incidents");
  await button("Send a test alarm").click();
  await dialog.getByRole("row").filter({ hasText: "webhook" }).getByText("passed").waitFor();
  await finish("Close");
  await request("KILL NODE3");
  await page.locator(".wrongs").getByText("node3").first().waitFor();
  await text("node3 was killed or crashed");
  await check("incidents");
  await request("EXPECT THE WEBHOOK");
  for (const words of ["xmpp alarms", "xmpp cluster incidents"]) {
    await openCommand(words);
    await page.locator(".result").getByText("node3").first().waitFor();
    await check(words.replaceAll(" ", "-"));
  }
}

async function showsNoConnections() {
  await openDashboard();
  await headline("No quorum");
  await row("cb1.").getByText("unknown without a quorum").waitFor();
  assert.match(await page.locator(".drawing .facts").innerText(), /Leader\s+none/);
  await page.locator(".card .notice").getByText("did not answer").waitFor();
  await check("dashboard-no-quorum");
  await open("Call bridges");
  await page.getByRole("table", { name: "Call bridges" }).getByText("unknown without a quorum").first().waitFor();
  await page.waitForFunction(() => !document.querySelector("[aria-busy]"));
  assert.equal(await page.getByText("connected", { exact: true }).count(), 0);
  await check("bridges-no-quorum");
  await open("Users");
  await row("alice@").waitFor();
  assert.equal(await page.getByText("online").count(), 0);
  await request("EXPECT NO CONNECTIONS");
}

async function lostQuorum() {
  await request("CONNECT TO NODE1");
  await open("Users");
  await row("alice@").getByText("1 online").waitFor();
  await request("KILL NODE2");
  await showsNoConnections();
  await request("RESTART NODE1");
  await page.reload();
  await showsNoConnections();

  await button("Log out").click();
  await text("The cluster has not confirmed that");
  await Promise.all([page.waitForResponse("**/api/relays"), page.reload()]);
  await page.locator("input[type=password]").waitFor();
  assert.equal(await page.getByRole("link", { name: "Check my network" }).count(), 0);
}

await runSteps(setup, [firstDashboard, backups, scheduledBackup, operators, bridgeTraffic, secretRotation, harmlessForms, unansweredRequests,
  settingsExport, keyboardAlone, drain, alarmAndWebhook, lostQuorum]);
