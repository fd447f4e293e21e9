package org.trestle.deploy.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.HttpsURLConnection;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Ports;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.client.RawClient;
import org.trestle.deploy.support.client.WebApi;

/** Tests gateways on one node: Debian's biboumi with an IRC server on the loopback address, and uploads. */
@TestInstance(Lifecycle.PER_CLASS)
@Tag("system")
final class GatewaysIT {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final String DOMAIN = ProcessCluster.DOMAIN;
    private static final String LOOPBACK = "127.0.0.1";
    private static final String SECRET = "a-secret-for-this-test";
    private static final String PASSWORD = "a password that is good";

    private final List<Process> programs = new ArrayList<>();
    private ProcessCluster cluster;
    private NodeProcess node;

    @BeforeAll
    @Timeout(200)
    void start() throws IOException {
        cluster = ProcessCluster.onLoopback().withCheapJava();
        node = cluster.node(1);
        node.start();
        node.awaitConsole();
        node.command("xmpp", "domain", DOMAIN);
        node.commandWithInput(PASSWORD + "\n", "xmpp", "user", "add", "alice@" + DOMAIN, "--password-file", "-");
    }

    @AfterAll
    void stop() throws IOException {
        programs.forEach(Process::destroyForcibly);
        cluster.close();
    }

    private RawClient login() throws IOException {
        RawClient client = RawClient.tls(node, LOOPBACK);
        client.login(DOMAIN, "alice", PASSWORD);
        client.write("<presence/>");
        return client;
    }

    private void run(Path directory, String program, String configuration, String... options) throws IOException {
        List<String> command = new ArrayList<>(List.of(program));
        command.addAll(List.of(options));
        command.add(Files.writeString(directory.resolve(program + ".conf"), configuration)
                .toString());
        programs.add(new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve(program + ".log").toFile())
                .start());
    }

    private static @Nullable RawClient tryConnect(int port) {
        try {
            return new RawClient(new Socket(), LOOPBACK, new InetSocketAddress(LOOPBACK, port));
        } catch (IOException notListeningYet) {
            return null;
        }
    }

    @Test
    @Timeout(200)
    void biboumiIsConvertedAndItsChatsReachEveryDevice(@TempDir Path directory) throws Exception {
        Programs.needInCi("biboumi");
        Programs.needInCi("ngircd");
        int ircPort = Ports.free(1, List.of(LOOPBACK));
        run(directory, "ngircd", """
                [Global]
                Name = irc.test
                Info = Test
                Listen = %s
                Ports = %d
                MotdPhrase = Hello
                [Limits]
                MaxPenaltyTime = 0
                [Options]
                DNS = no
                Ident = no
                PAM = no
                """.formatted(LOOPBACK, ircPort), "--nodaemon", "--config");
        node.commandWithInput(SECRET + "\n", "xmpp", "callbridge", "add-secret", "irc", "--secret-file", "-");
        run(directory, "biboumi", """
                hostname=irc.%s
                password=%s
                xmpp_server_ip=%s
                port=%d
                db_name=%s
                identd_port=0
                log_level=0
                """.formatted(
                        DOMAIN, SECRET, node.address(), node.componentPort(), directory.resolve("biboumi.sqlite")));
        node.awaitLogged("component=irc.* connected", LIMIT);
        node.command("xmpp", "component", "convert", "irc");
        Await.untilTrue(
                LIMIT,
                () -> "biboumi reconnects" + node.tail(),
                () -> node.logged("component=irc.* connected").size() == 2);
        assertTrue(node.command("xmpp", "component", "list").contains("Connected to"));

        String server = LOOPBACK + "@irc." + DOMAIN;
        try (RawClient kim = Await.until(LIMIT, () -> "ngircd listens", () -> tryConnect(ircPort));
                RawClient desk = login();
                RawClient phone = login()) {
            desk.write("<iq type='get' id='items' to='" + DOMAIN
                    + "'><query xmlns='http://jabber.org/protocol/disco#items'/></iq>");
            desk.await("conference\\..*upload\\..*<item jid=.irc\\.[^>]*></query>");
            usePort(desk, server, ircPort);
            kim.write("NICK kim\r\nUSER kim 0 * :Kim\r\nJOIN #team\r\n");
            kim.await("JOIN :?#team");
            for (RawClient device : List.of(desk, phone)) {
                device.write("<presence to='#team%" + server
                        + "/alice'><x xmlns='http://jabber.org/protocol/muc'/></presence>");
                device.await("code=.110.");
            }
            desk.write("<message type='groupchat' to='#team%" + server + "'><body>good morning</body></message>");
            kim.await("PRIVMSG #team :good morning");

            // Biboumi sends a private message to each device separately.
            kim.write("PRIVMSG alice :a question\r\n");
            String id = stanzaIdOf(desk, "a question");
            assertEquals(id, stanzaIdOf(phone, "a question"));
            desk.write("<message type='chat' to='kim%" + server + "'><body>an answer</body></message>");
            kim.await("PRIVMSG kim :an answer");

            try (RawClient laptop = login()) {
                laptop.write("<iq type='set' id='archive'><query xmlns='urn:xmpp:mam:2'/></iq>");
                String archive = laptop.await("(?s)<result .*</fin>");
                assertEquals(
                        List.of(id),
                        Stream.of(archive.split("</result>"))
                                .filter(result -> result.contains("a question"))
                                .map(result -> RawClient.attribute(result.substring(result.indexOf("<result ")), "id"))
                                .toList());
                assertEquals(
                        List.of("a question", "an answer"),
                        Pattern.compile("<body>(.*?)</body>")
                                .matcher(archive)
                                .results()
                                .map(body -> body.group(1))
                                .filter(body -> body.startsWith("a"))
                                .toList());
            }

            HttpsURLConnection join = send(
                    "POST",
                    "/api/join",
                    "Content-Type",
                    "application/json",
                    "{\"call\": \"12345678\", \"passcode\": \"246813\"}");
            assertTrue(join.getResponseCode() >= 400);
            String log = Files.readString(directory.resolve("biboumi.log"));
            assertTrue(log.contains("an answer"), "biboumi logs the stanzas that it receives");
            assertFalse(log.contains("12345678") || log.contains("246813"), log);
        }
    }

    private static String stanzaIdOf(RawClient device, String body) throws IOException {
        return RawClient.attribute(device.await(body + "</body>.*?<stanza-id [^>]*>"), "id");
    }

    /** Sets the port of the IRC server as a user does, with biboumi's ad-hoc command. */
    private static void usePort(RawClient user, String server, int port) throws IOException {
        String command = "<iq type='set' id='configure' to='" + server
                + "'><command xmlns='http://jabber.org/protocol/commands' node='configure'";
        user.write(command + " action='execute'/></iq>");
        String session = RawClient.attribute(user.await("<command [^>]*>"), "sessionid");
        user.write(command + " action='complete' sessionid='" + session
                + "'><x xmlns='jabber:x:data' type='submit'><field var='ports'><value>" + port
                + "</value></field><field var='tls_ports'/></x></command></iq>");
        user.await("status=.completed.");
    }

    @Test
    @Timeout(200)
    void aGatewayUploadsForItselfAndWithThePrivilegeForAUser() throws Exception {
        node.commandWithInput(SECRET + "\n", "xmpp", "component", "add", "sms", "--secret-file", "-");
        node.command("xmpp", "component", "grant", "sms", "upload");
        String request = "<request xmlns='urn:xmpp:http:upload:0' filename='%s' size='5'/>";
        String direct = "<iq type='get' id='slot' to='upload." + DOMAIN + "'>" + request + "</iq>";
        try (RawClient gateway = RawClient.plain(node, node.componentPort(), LOOPBACK)) {
            gateway.write(
                    "<stream:stream xmlns='jabber:component:accept' xmlns:stream='http://etherx.jabber.org/streams' to='sms."
                            + DOMAIN + "'>");
            String stream = RawClient.attribute(gateway.await("<stream:stream[^>]*>"), "id");
            byte[] digest =
                    MessageDigest.getInstance("SHA-1").digest((stream + SECRET).getBytes(StandardCharsets.UTF_8));
            gateway.write("<handshake>" + HexFormat.of().formatHex(digest) + "</handshake>");
            gateway.await("<handshake/>.*ns=.urn:xmpp:http:upload:0. type=.get.");

            gateway.write(direct.formatted("own.txt"));
            String own = gateway.await("<slot.*</slot>");
            assertEquals(201, put(own));
            gateway.write(
                    "<iq type='get' id='outer' to='alice@" + DOMAIN + "'><privileged_iq xmlns='urn:xmpp:privilege:2'>"
                            + direct.formatted("hers.txt").replace("<iq ", "<iq xmlns='jabber:client' ")
                            + "</privileged_iq></iq>");
            assertEquals(201, put(gateway.await("<forwarded.*</slot>")));
            assertTrue(node.command("xmpp", "upload", "list", "sms." + DOMAIN).contains("own.txt"));
            assertTrue(node.command("xmpp", "upload", "list", "alice@" + DOMAIN).contains("hers.txt"));

            gateway.write(direct.formatted("late.txt"));
            String late = gateway.await("<slot.*</slot>");
            node.command("xmpp", "component", "del", "sms");
            assertEquals(404, put(late));
            assertEquals(200, send("GET", pathOf(own), "Accept", "*/*", "").getResponseCode());
        }
    }

    private static String pathOf(String slot) {
        return URI.create(RawClient.attribute(slot, "url")).getRawPath();
    }

    private int put(String slot) throws IOException {
        return send("PUT", pathOf(slot), "Authorization", slot.replaceFirst(".*>(Bearer \\w+)<.*", "$1"), "hello")
                .getResponseCode();
    }

    private HttpsURLConnection send(String method, String path, String header, String value, String body)
            throws IOException {
        HttpsURLConnection request =
                (HttpsURLConnection) URI.create("https://" + node.address() + ":" + node.sharedPort() + path)
                        .toURL()
                        .openConnection();
        request.setSSLSocketFactory(WebApi.TLS);
        request.setHostnameVerifier((host, session) -> true);
        request.setRequestMethod(method);
        request.setRequestProperty(header, value);
        if (!body.isEmpty()) {
            request.setDoOutput(true);
            request.getOutputStream().write(body.getBytes(StandardCharsets.UTF_8));
        }
        return request;
    }
}
