// Turns a call bridge into a pool and drains it, and prints one line for each step that passed. PoolPageIT starts three instances, and a
// call on the first. Usage: node pool.mjs ADDRESS [DIRECTORY FOR SCREENSHOTS], with PASSWORD in the environment.
import assert from "node:assert/strict";
import { launch } from "./chromium.mjs";
import { logIn } from "./console-user.mjs";

const [address, pictures] = process.argv.slice(2);
const BRIDGE = "cb1.trestle.test";
const setup = { browser: await launch(), address, pictures, problems: [] };
const { page, dialog, button, row, open, finish, picture } = await logIn(setup, "admin");

const shows = (instance, words) => page.locator(".instance").filter({ hasText: instance }).getByText(words, { exact: true }).waitFor();

/** Submits the open dialog for a drain, which must be refused, and then forces the drain. */
async function force() {
  await dialog.getByRole("button", { name: "Drain", exact: true }).click();
  await dialog.getByText("To continue nevertheless, select").waitFor();
  await dialog.getByLabel("Drain it even if").check();
  await finish("Drain");
}

async function drainBridge() {
  await open("Call bridges");
  await button(`Drain: ${BRIDGE}`).click();
  await force();
  await row(BRIDGE).getByText("draining", { exact: true }).waitFor();
  await button(`End drain: ${BRIDGE}`).click();
  await button(`End drain: ${BRIDGE}`).waitFor({ state: "detached" });
}

async function turnOn() {
  await button("Pool: cb1").click();
  await dialog.getByLabel("Run as a pool").check();
  await finish("Save");
  for (const instance of ["media1", "media2", "media3"]) await shows(instance, "active");
  await shows("media1", "Calls: 1, participants: 2");
}

async function drainInstances() {
  for (const [instance, state] of [["media3", "drained"], ["media1", "draining"]]) {
    await button(`Drain: ${instance} (${BRIDGE})`).click();
    await finish("Drain");
    await shows(instance, state);
  }
  await picture("pool");
  await button(`Drain: media2 (${BRIDGE})`).click();
  await picture("pool-drain");
  await force();
  await page.getByText("every connected instance is drained").waitFor();
  await page.getByText("no new calls", { exact: true }).nth(1).waitFor(); // Each table refreshes on its own.
  await picture("pool-outage");
  await page.goto(`${address}#/`);
  await page.getByRole("heading", { level: 1, name: "Call bridges" }).waitFor({ state: "detached" });
  await row(BRIDGE).getByText("no new calls", { exact: true }).waitFor({ timeout: 90_000 });
  await picture("pool-outage-dashboard");
  await page.goto(`${address}#/bridges`);
  await button(`End drain: media2 (${BRIDGE})`).click();
  await shows("media2", "active");
}

async function moveCall() {
  await button(`Move calls: media1 (${BRIDGE})`).click();
  await finish("Drain");
  await shows("media1", "drained");
  await shows("media2", "Calls: 1, participants: 2");
}

async function dashboard() {
  await page.goto(`${address}#/`);
  await page.getByRole("heading", { level: 1, name: "Call bridges" }).waitFor({ state: "detached" });
  await row(BRIDGE).getByText("connected", { exact: true }).waitFor();
  assert.equal(await row(BRIDGE).getByText("node1").count(), 1, "the pool's connections to one node are no standby nodes");
  await picture("pool-dashboard");
}

for (const step of [drainBridge, turnOn, drainInstances, moveCall, dashboard]) {
  try {
    await step();
    assert.deepEqual(setup.problems, []);
    console.log(`OK ${step.name}`);
  } catch (error) {
    const shown = await page.evaluate(() => (document.querySelector("dialog") ?? document.body).innerText.slice(0, 1500));
    console.log(`FAILED ${step.name}: ${error.stack}; ${setup.problems.join("; ")}; the page shows: ${shown}`.replace(/\s+/g, " "));
    break;
  }
}
await setup.browser.close();
process.exit();
