package org.trestle.deploy.edge;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.deploy.edge.OutsideClient.CLIENT_PORT;
import static org.trestle.deploy.edge.OutsideClient.HTTPS_PORT;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.deploy.edge.DmzNetwork.Segment;
import org.trestle.deploy.edge.GuestBrowser.Guest;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.client.RawClient;

/** The edge scenarios that every test run includes. */
@Tag("browser")
final class EdgeIT extends EdgeScenarios {
    /** Matches the words of a command in the reference, and whether it is read-only. */
    private static final Pattern DOCUMENTED_COMMAND =
            Pattern.compile("(?m)^\\| `(?:trestle )?([a-z][\\w-]*(?: [a-z][\\w-]*)*).*\\| (yes|) \\|$");

    /** The administrative routes that are not generated from console commands. */
    private static final List<String> OTHER_ROUTES = List.of(
            "GET /metrics",
            "GET /health/live",
            "GET /health/ready",
            "GET /health/member",
            "GET /api/openapi.json",
            "GET /api/v1/turnServers",
            "GET /api/v1/coSpaces",
            "GET /api/v1/calls",
            "GET /api/v1/webBridges",
            "GET /commands.json",
            "GET /admin/main.js",
            "GET /relay-check",
            "GET /index.html",
            "GET /guest/../admin/main.js",
            "GET /guest/%2e%2e/admin/main.js");

    @Test
    void scenario01OutsideAndInsideGuestsSeeEachOtherWithoutInwardConnections() throws IOException {
        Programs.need("janus");
        for (String media : List.of("mesh", "janus")) {
            site.useMedia(media);
            try (Guest ann = joinOutside("Ann", "");
                    Guest ben = joinInside("Ben")) {
                ann.awaitVideo();
                ben.awaitVideo();
                System.out.println("media paths with " + media + ": " + ann.mediaPath() + " " + ben.mediaPath());
            }
        }
        assertEquals(0, network.inwardAttempts());

        network.run("dmz1", "bash", "-c", "echo >/dev/udp/" + network.address(Segment.INSIDE, "node1") + "/9");
        Await.untilTrue(Await.TIMEOUT, () -> "the router counts a real attempt", () -> network.inwardAttempts() == 1);
    }

    @Test
    void scenario03GuestWithOnlyPort443JoinsWithMedia() throws IOException {
        String guest = network.address(Segment.INTERNET, DmzNetwork.GUEST);
        network.blockAtOuterRouter("meta l4proto != tcp");
        network.blockAtOuterRouter("ip saddr " + guest + " tcp dport != 443");
        try (Guest ann = joinOutside("Ann", "");
                Guest ben = joinInside("Ben")) {
            ann.awaitVideo();
            ben.awaitVideo();
            ann.say("hello");
            assertEquals(1, ben.awaitMessage("hello"));
        }
    }

    @Test
    void scenario05AdministrationAndInnerNamesAreHidden() throws IOException {
        site.console("trestle user add operator admin --password-file -");
        String credentials = "Authorization: Basic "
                + Base64.getEncoder().encodeToString(("operator:" + DmzSite.PASSWORD).getBytes(UTF_8)) + "\r\n";
        String direct = new OutsideClient(network.testAddress(Segment.INSIDE), network.address(Segment.INSIDE, "node1"))
                .https(8443, "GET /api/v2/xmpp", credentials, "");
        assertTrue(direct.startsWith("HTTP/1.1 200 "), direct);

        List<String> routes = new ArrayList<>(OTHER_ROUTES);
        DOCUMENTED_COMMAND
                .matcher(Files.readString(Path.of("..", "docs", "reference", "commands.md")))
                .results()
                .forEach(command -> routes.add((command.group(2).isEmpty() ? "POST" : "GET") + " /api/v2/"
                        + command.group(1).replace(' ', '/')));
        assertTrue(routes.size() > 100, "the reference page lists the commands");
        OutsideClient client = through("dmz1");
        List<String> answers = publicAnswers(client);
        for (String route : routes) {
            String answer = assertDoesNotThrow(() -> client.https(HTTPS_PORT, route, credentials, ""), route);
            // The HTTP server refuses a path with dot segments before it looks for a route.
            assertTrue(
                    answer.startsWith("HTTP/1.1 404 ")
                            || (route.startsWith("GET /guest/") && answer.startsWith("HTTP/1.1 400 ")),
                    route + "\n" + answer);
            answers.add(answer);
        }
        Pattern innerName = Pattern.compile("node[123]|" + Pattern.quote(network.prefix(Segment.INSIDE)) + "|"
                + Pattern.quote(network.prefix(Segment.INNER)) + "|" + Pattern.quote(network.prefix(Segment.OUTER)));
        assertEquals(List.of(), answers.stream().filter(innerName.asPredicate()).toList());
    }

    private List<String> publicAnswers(OutsideClient client) throws IOException {
        List<String> answers = new ArrayList<>();
        for (String path :
                List.of("/join", "/api/join/policy", "/.well-known/host-meta", "/.well-known/host-meta.json")) {
            answers.add(expect("HTTP/1.1 200 ", client.https(HTTPS_PORT, "GET " + path, "", "")));
        }
        answers.add(expect("/guest/join.js", client.https(HTTPS_PORT, "GET /", "", "")));
        String admission = link.replaceFirst(".*/join/(\\d+)\\?secret=(.*)", "{\"call\":\"$1\",\"secret\":\"$2\"}");
        answers.add(expect(
                "\"success\":true",
                client.https(HTTPS_PORT, "POST /api/join", "Content-Type: application/json\r\n", admission)));
        try (RawClient http = client.plain(80)) {
            http.write(OutsideClient.request("GET /join", "", ""));
            answers.add(expect("https://" + DmzSite.PUBLIC_NAME + "/join", http.await("(?s).*\r\n\r\n")));
        }
        try (RawClient component = client.plain(CLIENT_PORT)) {
            component.write("<stream:stream xmlns='jabber:component:accept' to='bridge1." + DmzSite.DOMAIN
                    + "' xmlns:stream='http://etherx.jabber.org/streams'>");
            answers.add(expect("invalid-namespace", component.await("(?s).*</stream:error>")));
        }
        try (RawClient xmpp = client.login(CLIENT_PORT, USER)) {
            answers.add(expect(client.host(), OutsideClient.services(xmpp)));
        }
        try (SSLSocket socket = client.tls(HTTPS_PORT, DmzSite.PUBLIC_NAME)) {
            answers.add(expect(
                    DmzSite.PUBLIC_NAME,
                    socket.getSession().getPeerCertificates()[0].toString()));
        }
        // The certificate for XMPP is not among these answers. It is the node's own, and may list the node's names.
        return answers;
    }

    private static String expect(String part, String answer) {
        assertTrue(answer.contains(part), () -> "expected " + part + " in:\n" + answer);
        return answer;
    }

    @Test
    void scenario08CallSurvivesTheLossOfEachNode() throws IOException {
        List<Long> resumptions = new ArrayList<>();
        try (Guest ann = joinOutside("Ann", "&relay");
                Guest ben = joinInside("Ben")) {
            for (String node : DmzNetwork.NODES) {
                site.repair();
                ann.awaitVideo();
                ben.awaitVideo();
                ann.mark();
                ann.say("before-" + node);
                long killed = System.currentTimeMillis();
                site.service(node).kill();
                ann.say("from-outside-" + node);
                ben.say("from-inside-" + node);

                assertEquals(1, ben.awaitMessage("from-outside-" + node));
                assertEquals(1, ben.awaitMessage("before-" + node));
                assertEquals(1, ann.awaitMessage("from-inside-" + node));
                ann.awaitVideo();
                assertEquals(List.of(), ann.timesOf("new"), "Ann had to log in again");
                assertEquals(List.of(), ann.timesOf("session"), "Ann's media connection was replaced");
                TimeLimits.check("longest media gap after killing " + node, ann.longestGapMillis(), 500);
                for (long resumed : ann.timesOf("resumed")) {
                    resumptions.add(resumed);
                    TimeLimits.check("resumption after killing " + node, resumed - killed, 3_000);
                }
                if (!resumptions.isEmpty() && !Boolean.getBoolean("trestle.timed")) {
                    break; // The node with Ann's session is the hardest case.
                }
            }
        }
        assertFalse(resumptions.isEmpty(), "one of the nodes had Ann's session");
    }
}
