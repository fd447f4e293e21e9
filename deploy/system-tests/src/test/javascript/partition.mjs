// Uses the console on both sides of a partition, and the pages of calls, spaces and devices while their node fails, for PartitionedPagesIT.
// Usage: node partition.mjs PORT [PICTURES], with PASSWORD, JOIN_NAME and NODES (the three addresses) in the environment.
import assert from "node:assert/strict";
import { launch } from "./chromium.mjs";
import { logIn, newPage } from "./console-user.mjs";
import { request, runSteps } from "./steps.mjs";

const [port, pictures] = process.argv.slice(2);
const nodes = process.env.NODES.split(" ");
const setup = { browser: await launch("--no-proxy-server"), pictures, problems: [] };

const headline = (page, words) => page.getByRole("heading", { level: 1, name: words }).waitFor();

/** The pages that the navigation does not list. */
const INNER_PAGES = ["users/import", "users/groups", "users/links", "users/access?jid=dana@trestle.test", "users/events?jid=dana@trestle.test"].map((path) => `#/${path}`);

/** What is false, or a needless step, while all nodes run and a bridge hosts a call. */
const FALSE_CLAIMS = [/Nobody can join/, /No call bridge/, /No call is in progress/, /not connected/, /No client is connected/, /No instance has connected/,
  /No (users|spaces|operator accounts) yet/, /No node runs a relay/i, /\bis down\b(?!, or)/, /TURN server not running/, /bridge init/, /turn (enable|restart)/,
  /Start it on/, /A few steps to the first call/, /1 of 3 nodes (are )?up/, /Some services are not working/, /has verified[^.]*media/, /could not be loaded(?!cannot tell)/];

async function consoleOf(node, options) {
  const operator = await logIn({ ...setup, address: `https://${node}:${port}/` }, "admin", options);
  await operator.page.getByRole("link", { name: "Cluster", exact: true }).click();
  return operator;
}

/** Makes each of these claims a problem, however briefly the page shows it. The log's lines describe the past. */
async function forbid(page, claims) {
  await page.exposeFunction("reportClaim", (claim) => setup.problems.includes(claim) || setup.problems.push(claim));
  await page.evaluate((patterns) => new MutationObserver(() => {
    const content = document.getElementById("page").cloneNode(true);
    content.querySelectorAll(".log, .log-message, .verbs").forEach((past) => past.remove());
    for (const pattern of patterns) {
      const found = content.textContent.match(new RegExp(`.{0,60}(?:${pattern.source}).{0,60}`, pattern.flags));
      if (found) window.reportClaim(`${location.hash} says: ${found[0]}`);
    }
  }).observe(document.body, { subtree: true, childList: true }), claims);
}

/** Opens each page of the console, and waits until all of its sections have their data. */
async function visitAll({ page }, onPage = () => {}) {
  const listed = await page.locator("#nav a").evaluateAll((links) => links.map((link) => link.getAttribute("href")));
  assert.ok(listed.length >= 18);
  for (const address of [...listed.reverse(), ...INNER_PAGES]) {
    await page.evaluate((hash) => {
      document.getElementById("page").replaceChildren();
      location.hash = hash;
    }, address);
    await page.waitForFunction(() => document.querySelector("#page h1") && !document.querySelector("[aria-busy]"));
    if (address === "#/") await page.locator(".log li").first().waitFor();
    await onPage(address.slice(2).split("?")[0].replace("/", "-") || "cluster");
  }
}

/** Waits while the dashboard says that nodes are starting, and then until it shows what the doctor has found. */
async function returns(page, whileStarting) {
  await headline(page, "Starting: ");
  await Promise.all([page.waitForResponse("**/xmpp/doctor"), whileStarting?.()]);
  await headline(page, /Cluster is healthy|Problems to fix/);
}

/** Node1 is cut off from the other nodes, but not from the browser. */
async function partition() {
  const minority = await consoleOf(nodes[0]), dashboard = await consoleOf(nodes[0]), majority = await consoleOf(nodes[1], { locale: "en-GB" });
  await dashboard.row("host.").getByText("connected", { exact: true }).waitFor();
  await forbid(dashboard.page, FALSE_CLAIMS);
  await request("CUT NODE1 OFF");
  await headline(dashboard.page, "No quorum");
  await headline(majority.page, "Unreachable: node1. Service continues");
  await majority.row("host.").filter({ hasText: /node[23]\s*connected/ }).waitFor();
  const guest = await join(nodes[1]);
  await majority.picture("partition-majority");
  await majority.open("Spaces");
  await majority.button("End call: Planning").waitFor();

  await request("AWAIT THE END OF THE LEASE");
  await forbid(minority.page, FALSE_CLAIMS);
  await visitAll(minority, async (name) => {
    if (["spaces", "bridges", "relays", "sessions", "users"].includes(name)) {
      await minority.text("This page may be outdated");
      await minority.text("unknown without a quorum");
    }
    await minority.picture(`partition-${name}`);
  });

  await request("END THE PARTITION");
  let hasReturned = false;
  await Promise.all([
    returns(dashboard.page).finally(() => { hasReturned = true; }),
    (async () => { while (!hasReturned) await visitAll(minority); })()]);
  await dashboard.picture("partition-returned");
  await minority.open("Spaces");
  await minority.button("End call: Planning").waitFor();
  assert.equal(await minority.page.getByText("This page may be outdated").filter({ visible: true }).count(), 0);
  await guest.page.getByRole("button", { name: "Leave" }).click();
}

/** One browser has logged in to two nodes, and so has another one. */
async function logout() {
  const first = await consoleOf(nodes[0]), colleague = await consoleOf(nodes[1], { locale: "en-GB" }), second = await first.page.context().newPage();
  const logInAgain = async (page, node) => {
    await page.goto(`https://${node}:${port}/`);
    await page.locator("#name").fill("admin");
    await page.locator("#password").fill(process.env.PASSWORD);
    await page.keyboard.press("Enter");
    await page.getByText("served by").waitFor();
  };
  await logInAgain(second, nodes[1]);
  await first.button("Log out").click();
  await first.text("on the other nodes have ended too");
  await first.picture("logout-confirmed");
  await second.locator("#password").waitFor();
  await colleague.open("Operators");
  await colleague.row("admin").waitFor();

  await logInAgain(first.page, nodes[0]);
  await first.page.context().setOffline(true);
  await first.button("Log out").click();
  await first.text("The cluster has not confirmed that");
  await first.page.getByRole("link", { name: "node2" }).waitFor();
  await first.picture("logout-unconfirmed");
}

async function signIn(node, path) {
  const page = await newPage(setup);
  await page.goto(`https://${node}:${port}/${path}`);
  await page.locator("#user").fill("dana");
  await page.locator("#password").fill(process.env.PASSWORD);
  await page.keyboard.press("Enter");
  await page.locator("#sign-out").waitFor();
  return page;
}

async function spacesAndDevicesOutliveTheirNode() {
  const spaces = await signIn(nodes[2], "spaces"), devices = await signIn(nodes[2], "devices");
  await request("KILL NODE3");
  await spaces.locator("#add").click();
  await spaces.locator("#name").fill("After the failure");
  await spaces.keyboard.press("Enter");
  await spaces.getByRole("heading", { name: "After the failure" }).waitFor();
  assert.equal(await spaces.getByRole("article").count(), 1);
  await devices.getByRole("button", { name: "Log out" }).click();
  await devices.getByRole("dialog").getByRole("button", { name: "Log out" }).click();
  await devices.getByText("The device is logged out").waitFor();
  await spaces.getByText("Your session has ended").waitFor();
}

/** Node3 is still dead. */
async function twoNodesReturn() {
  const { page, picture } = await consoleOf(nodes[0]);
  await request("KILL NODE2");
  await headline(page, "No quorum");
  await forbid(page, [/TURN server not running/, /turn (enable|restart)/, /bridge init/, /Outage/]);
  await request("START THE DEAD NODES");
  await returns(page, () => picture("dashboard-starting"));
  await request("AWAIT THE BRIDGE");
}

/** Joins the call, and returns the page with the number of the node that has served it. */
async function join(host) {
  const page = await newPage(setup);
  const { ipAddress } = await (await page.goto(`https://${host}:${port}/join`)).serverAddr();
  await page.locator("#id").fill("5000");
  await page.locator("#passcode").fill("2468");
  await page.locator("#name").fill("Ben");
  await page.keyboard.press("Enter");
  await headline(page, "Planning");
  return { page, node: nodes.indexOf(ipAddress) + 1 };
}

async function reloadAfterAFailure() {
  const byName = await join(process.env.JOIN_NAME), byNode = await join(nodes[byName.node - 1]);
  const checked = byName.page.waitForResponse((response) => response.request().method() === "HEAD");
  await request(`KILL NODE${byName.node}`);
  await Promise.all([byNode.page.getByText("Do not reload this page now: its address does not answer").waitFor(), checked]);

  const warning = byNode.page.waitForEvent("dialog");
  await byNode.page.evaluate(() => { setTimeout(() => location.reload()); });
  assert.equal((await warning).type(), "beforeunload");
  await (await warning).dismiss();
  await headline(byNode.page, "Planning");

  const { ipAddress } = await (await byName.page.reload()).serverAddr();
  assert.notEqual(ipAddress, nodes[byName.node - 1]);
  await headline(byName.page, "Planning");
  await byName.page.getByRole("button", { name: "Leave" }).waitFor();
}

await runSteps(setup, [partition, logout, spacesAndDevicesOutliveTheirNode, twoNodesReturn, reloadAfterAFailure]);
