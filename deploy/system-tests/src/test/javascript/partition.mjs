// Uses the console on both sides of a partition, and reloads calls after a node has failed, for PartitionedPagesIT. Usage:
// node partition.mjs PORT [PICTURES], with PASSWORD, JOIN_NAME and NODES (the three addresses) in the environment.
import assert from "node:assert/strict";
import { launch } from "./chromium.mjs";
import { logIn, newPage } from "./console-user.mjs";
import { request, runSteps } from "./steps.mjs";

const [port, pictures] = process.argv.slice(2);
const nodes = process.env.NODES.split(" ");
const setup = { browser: await launch("--no-proxy-server"), pictures, problems: [] };

const headline = (page, words) => page.getByRole("heading", { level: 1, name: words }).waitFor();

async function consoleOf(node) {
  const operator = await logIn({ ...setup, address: `https://${node}:${port}/` }, "admin");
  await operator.page.getByRole("link", { name: "Cluster", exact: true }).click();
  return operator;
}

/** Node1 is cut off from the other nodes, but not from the browser. */
async function partition() {
  const minority = await consoleOf(nodes[0]), majority = await consoleOf(nodes[1]);
  await minority.row("host.").getByText("connected", { exact: true }).waitFor();
  await request("CUT NODE1 OFF");
  await headline(minority.page, "No quorum");
  await headline(majority.page, "Unreachable: node1. Service continues");
  await majority.row("host.").filter({ hasText: /node[23]\s*connected/ }).waitFor();
  await minority.open("Call bridges");
  await minority.row("host.").first().getByText("unknown without a quorum").waitFor();
  await minority.picture("partition-minority");
  await majority.picture("partition-majority");

  await minority.button("Log out").click();
  await minority.text("The cluster has not confirmed that");
  await request("HEAL THE PARTITION");
  await minority.page.reload();
  await minority.page.locator("input[type=password]").waitFor();
  await majority.text("node1 is back");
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
  await Promise.all([byNode.page.getByText("Do not reload this page").waitFor(), checked]);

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

await runSteps(setup, [partition, reloadAfterAFailure]);
