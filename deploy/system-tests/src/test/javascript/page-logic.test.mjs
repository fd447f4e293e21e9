// Tests the modules of the web pages that do not touch the page. Usage: node --test page-logic.test.mjs
import assert from "node:assert/strict";
import { test } from "node:test";
import ICAL from "ical.js";
import { valueTicks } from "../../../../../xmpp-server/admin/src/main/resources/web/admin/dashboard/axes.js";
import { browserName, UNKNOWN_BROWSER } from "../../../../../xmpp-server/admin/src/main/resources/web/guest/browser-name.js";
import { calendarFile } from "../../../../../xmpp-server/admin/src/main/resources/web/guest/calendar.js";
import { splitLinks } from "../../../../../xmpp-server/admin/src/main/resources/web/guest/links.js";
import { assess, QualityRating } from "../../../../../xmpp-server/admin/src/main/resources/web/guest/quality.js";
import { selectIceServers } from "../../../../../xmpp-server/admin/src/main/resources/web/guest/relays.js";
import { selectCodecs } from "../../../../../xmpp-server/admin/src/main/resources/web/guest/senders.js";
import { simulcastEncodings } from "../../../../../xmpp-server/admin/src/main/resources/web/guest/simulcast.js";
import { formatLogTime, formatRate, formatTime, formatTimeOfDay } from "../../../../../xmpp-server/admin/src/main/resources/web/shared/i18n.js";

test("all times use the same clock", () => {
  const at = new Date(2027, 2, 1, 15, 4, 5, 60);
  assert.deepEqual([formatTimeOfDay(at), formatTime(at, at), formatLogTime(at)], ["15:04", "15:04:05", "15:04:05.060"]);
  assert.match(formatTime(at, 0), /^Mar 1, 2027.* 15:04$/);
});

test("a rate has at most two decimal places, also on an axis", () => {
  assert.deepEqual([0, 0.000102, 0.0167, 0.333, 12.345, 25_300].map(formatRate), ["0", "< 0.01", "0.02", "0.33", "12.3", "25.3K"]);
  for (let peak = 1e-6; peak < 100; peak *= 1.3) {
    for (const tick of valueTicks(peak)) assert.ok(Math.abs(Number(formatRate(tick)) - tick) < 1e-9, `${tick} for ${peak}`);
  }
});

test("a calendar program reads back any meeting name", () => {
  const link = "https://join.example.com/join/1000?secret=a-b_c", start = new Date("2027-03-28T00:30:00Z");
  for (const title of ["Planning", "a;b,c\\d\\n", "週會 🙂".repeat(30), "x\nEND:VEVENT\nATTENDEE:mailto:eve@example.com"]) {
    const file = calendarFile({ title, description: `${title}\n${link}`, link, start, minutes: 90 });
    const events = new ICAL.Component(ICAL.parse(file)).getAllSubcomponents("vevent").map((each) => new ICAL.Event(each));
    assert.deepEqual(events.map((each) => [each.summary, each.description, each.location, each.attendees, each.startDate.toJSDate(), each.endDate.toJSDate()]),
      [[title, `${title}\n${link}`, link, [], start, new Date("2027-03-28T02:00:00Z")]]);
    assert.ok(file.split("\r\n").every((line) => Buffer.byteLength(line) <= 75));
  }
});

test("only web addresses become links, and the text stays complete", () => {
  for (const [text, ...urls] of [
    ["See https://example.com/a?b=1&c=2.", "https://example.com/a?b=1&c=2"],
    ["(http://example.com/x), https://example.com/Raft_(algorithm)!", "http://example.com/x", "https://example.com/Raft_(algorithm)"],
    ["請看https://example.com/a，謝謝", "https://example.com/a"],
    ["javascript:alert(1) data:text/html,x https:// https://... https://bank.example@evil.example/"],
    ['https://example.com/"onclick="x', "https://example.com/"]]) {
    const parts = splitLinks(text);
    assert.deepEqual(parts.flatMap(({ url }) => url ?? []), urls);
    assert.equal(parts.map((part) => part.text).join(""), text);
  }
});

test("a rating follows lasting loss in either direction, and ignores one burst", () => {
  const rate = (...seconds) => {
    const rating = new QualityRating();
    for (const [lost, outbound = 0, rtt = 20] of seconds) rating.add({ received: 100 - lost, lost }, outbound, rtt);
    return rating.value;
  };
  assert.equal(rate(), "");
  assert.equal(rate([0], [0], [90], [0], [0]), "good");
  assert.equal(rate([0], [0], [30], [30], [30]), "poor");
  assert.equal(rate([5], [5], [5]), "fair");
  assert.equal(rate([0, 0.3], [0, 0.3], [0, 0.3]), "poor");
  assert.equal(rate([0, 0, 1500], [0, 0, 1500]), "poor");
  assert.equal(rate([30], [30], [30], [0], [0], [0]), "good");
});

test("the status names the connection that is at fault", () => {
  const link = (jid, quality, reported = "", state = "connected") => ({ jid, quality, reported, state });
  const server = (quality, state = "connected") => ({ quality, state });
  for (const [expected, mediaServer, ...links] of [
    ["none", undefined],
    ["good", undefined, link("ben", "good")],
    ["connecting", undefined, link("ben", "good"), link("cyd", "", "", "connecting")],
    ["between ben", undefined, link("ben", "poor")],
    ["other ben", undefined, link("ben", "poor"), link("cyd", "good")],
    ["own", undefined, link("ben", "poor"), link("cyd", "poor")],
    ["other-reconnecting ben", undefined, link("ben", "good", "", "reconnecting")],
    ["reconnecting", undefined, link("ben", "good", "", "reconnecting"), link("cyd", "good", "", "reconnecting")],
    ["other-reconnecting ben", undefined, link("ben", "good", "", "reconnecting"), link("cyd", "good")],
    ["own", server("poor"), link("ben", "good")],
    ["own", server("good"), link("ben", "poor"), link("cyd", "poor")],
    ["other ben", server("good"), link("ben", "poor", "poor")],
    ["other ben", server("good"), link("ben", "good", "poor"), link("cyd", "good")],
    ["several ben", server("good"), link("ben", "poor", "poor"), link("cyd", "poor", "poor")],
    ["reconnecting", server("good", "reconnecting"), link("ben", "good")]]) {
    const { summary, jid } = assess(true, mediaServer, links);
    assert.equal(`${summary} ${jid}`.trim(), expected, JSON.stringify([mediaServer, links]));
  }
  assert.equal(assess(false, server("good"), []).summary, "reconnecting");
});

test("one profile of H.264 is offered, and a phone prefers it", () => {
  const h264 = (profile, mode) => ({ mimeType: "video/H264", sdpFmtpLine: `packetization-mode=${mode};profile-level-id=${profile}` });
  const [vp8, rtx, vp9] = ["VP8", "rtx", "VP9"].map((name) => ({ mimeType: `video/${name}` })), baseline = h264("42e01f", 1);
  const supported = [h264("640c1f", 1), h264("42e01f", 0), baseline, vp8, rtx, vp9];
  assert.deepEqual(selectCodecs(supported, false), [vp8, rtx, baseline]);
  assert.deepEqual(selectCodecs(supported, true), [baseline, vp8, rtx]);
  assert.deepEqual(selectCodecs([vp8, vp9], true), [vp8]);
});

test("a slow computer omits the large layers of its camera, but not those of its screen", () => {
  const layers = (height, reduction, contentHint) => simulcastEncodings({ contentHint, getSettings: () => ({ width: height * 16 / 9, height }) }, reduction)
    .filter(({ active }) => active).map(({ scaleResolutionDownBy, maxFramerate = "all" }) => `${height / scaleResolutionDownBy}/${maxFramerate}`).join(" ");
  assert.deepEqual([layers(720, 0), layers(720, 1), layers(720, 2), layers(180, 2)], ["180/all 360/all 720/all", "180/15 360/15", "180/8", "180/8"]);
  assert.equal(layers(720, 2, "detail"), layers(720, 0));
});

test("a participant has a relay in another site for each transport", () => {
  const select = (/** @type {string[]} */ ...sites) => {
    const services = sites.flatMap((site, index) => ["turn udp 3478", "turn tcp 3478", "turns tcp 5349", "turns tcp 443"].map((service) => {
      const [type, transport, port] = service.split(" ");
      const attributes = new Map(Object.entries({ type, transport, port, site, host: `r${index}`, username: "user" }));
      return { getAttribute: (/** @type {string} */ name) => attributes.get(name) };
    }));
    return selectIceServers(/** @type {any} */ ({ getElementsByTagNameNS: () => services })).map(({ urls }) => String(urls).replace("?transport=", " "));
  };
  assert.deepEqual(select("", "", ""), ["turn:r0:3478 udp", "turn:r1:3478 udp", "turn:r0:3478 tcp", "turns:r0:5349 tcp", "turns:r0:443 tcp"]);
  assert.deepEqual(select("east", "east", "west"),
    ["turn:r0:3478 udp", "turn:r2:3478 udp", "turn:r0:3478 tcp", "turn:r2:3478 tcp", "turns:r0:5349 tcp", "turns:r0:443 tcp", "turns:r2:443 tcp"]);
});

test("a participant keeps relays of both IP versions", () => {
  const services = ["2001:db8::1", "2001:db8::2", "192.0.2.1", "192.0.2.2"].map((host) => {
    const attributes = new Map(Object.entries({ type: "turn", transport: "tcp", port: "3478", host, username: "user" }));
    return { getAttribute: (/** @type {string} */ name) => attributes.get(name) };
  });
  assert.deepEqual(selectIceServers(/** @type {any} */ ({ getElementsByTagNameNS: () => services })).map(({ urls }) => urls),
    ["turn:[2001:db8::1]:3478?transport=tcp", "turn:192.0.2.1:3478?transport=tcp"]);
});

test("a browser is named by its own product and system, and not by those that it imitates", () => {
  assert.equal(browserName("Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 Chrome/140.0.0.0 Safari/537.36 Edg/140.0.0.0"), "Edge (Windows)");
  assert.equal(browserName("Mozilla/5.0 (Linux; Android 10; K) AppleWebKit/537.36 Chrome/140.0.0.0 Mobile Safari/537.36"), "Chrome (Android)");
  assert.equal(browserName("Mozilla/5.0 (iPhone; CPU iPhone OS 18_0 like Mac OS X) AppleWebKit/605.1.15 Version/18.0 Safari/604.1"), "Safari (iOS)");
  assert.equal(browserName("Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0"), "Firefox (Linux)");
  assert.equal(browserName("curl/8"), UNKNOWN_BROWSER);
});
