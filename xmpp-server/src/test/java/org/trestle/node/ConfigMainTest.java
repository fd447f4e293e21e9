package org.trestle.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ConfigMainTest {
    @TempDir
    Path directory;

    private String check(int exit, String options, String... more) throws IOException {
        Path file = Files.writeString(
                directory.resolve("trestle.conf"),
                "trestle {\n data = data\n listen.address = 127.0.0.1\n " + options + "\n}\n");
        List<String> words = new ArrayList<>(List.of("check", "--config", file.toString()));
        words.addAll(List.of(more));
        ByteArrayOutputStream shown = new ByteArrayOutputStream();
        int status = ConfigMain.run(words, new PrintStream(shown, true, UTF_8));
        assertEquals(exit, status, shown.toString(UTF_8));
        return shown.toString(UTF_8);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            lsten.client = 1                                           | line 4: there is no option trestle.lsten
            turn.relay-address = 203.0.113.10                          | no address 203.0.113.10 (trestle.turn.relay-address)
            turn.listen = [203.0.113.10]                               | no address 203.0.113.10
            turn.public-address = "2001:db8::1"                        | the relay has no IPv6 address
            cluster.witness = true, listen.address = 203.0.113.10      | no address 203.0.113.10
            turn.tls-port = 8443                                       | trestle.listen.web and trestle.turn.tls-port both use port 8443
            listen.ssh = 5290                                          | trestle.listen.cluster and trestle.listen.ssh both use port 5290
            tls { key = gone.key, certificate = gone.crt }             | gone.key
            turn.tls { key = gone.key, certificate = gone.crt }        | gone.key
            clients.certificate-authorities = gone.pem                 | gone.pem
            cluster { peers = [127.0.0.1], secret-file = gone }        | (trestle.cluster.secret-file)
            alarms.webhook { url = "http://127.0.0.1/", secret-file = gone } | /gone
            data = trestle.conf/data                                   | correct trestle.data
            """)
    void namesTheMistake(String options, String expected) throws IOException {
        String output = check(1, options);
        assertTrue(output.startsWith("FAILURE: ") && output.contains(expected), output);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "turn { enabled = false, relay-address = 203.0.113.10 }",
                "cluster.witness = true, turn.relay-address = 203.0.113.10",
                "turn { listen = [127.0.0.2], tls-port = 8443 }",
                "turn.tls-port = 3478, listen { web = null, ssh = null }"
            })
    void acceptsWhatANodeCanRunAndCreatesNothing(String options) throws IOException {
        assertTrue(check(0, options, "--json").startsWith("{\"success\":true"));
        assertFalse(Files.exists(directory.resolve("data")));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            cluster { peers = [127.0.0.1], secret-file = s }               | {"errors":["permission denied"]} | 0
            alarms.webhook { url = "http://127.0.0.1/", secret-file = s }  | HOOK_SECRET=Xk7                  | 0
            alarms.webhook { url = "http://127.0.0.1/", secret-file = s }  | {{ hook_secret }}                | 1
            """)
    void anAmbiguousSecretDoesNotBlockTheRestartOfANodeThatUsesIt(String options, String secret, int exitAfterARun)
            throws IOException {
        Files.writeString(directory.resolve("s"), secret);
        assertTrue(check(1, options).contains("# verbatim"));
        Files.createDirectories(directory.resolve("data/cluster"));
        assertTrue(check(exitAfterARun, options).contains("# verbatim"));
        Files.writeString(directory.resolve("s"), "# verbatim\n" + secret);
        assertFalse(check(0, options).contains("WARNING"));
    }

    @Test
    void namesAllMistakesInOneRun() throws IOException {
        String output = check(1, """
                lsten.client = 1
                "web.monitors" = []
                web { monitors = [prometheus], proxies = 7 }
                alarms.mail { server = mail.example.com, to = ["ops@example.com"] }
                alarms.webhook { url = "http://127.0.0.1/", secret-file = gone }
                """);
        for (String mistake : List.of(
                "no option trestle.lsten",
                "no option trestle.web.monitors",
                "trestle.web.monitors = ",
                "trestle.web.proxies = ",
                "trestle.alarms.mail.from = ",
                "/gone")) {
            assertTrue(output.contains(mistake), output);
        }
        assertEquals(6, output.split(". Also, ", -1).length, output);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "tls { key = [], certificate = gone.crt }",
                "tls { kye = gone.key, certificate = gone.crt }",
                "alarms.mail { server = mail.example.com, from = nobody, to = [\"ops@example.com\"] }"
            })
    void oneMistakeIsNotFollowedByItsConsequences(String options) throws IOException {
        String output = check(1, options);
        assertFalse(output.contains("Also, "), output);
    }

    @Test
    void theNodeMayBeRunning() throws IOException {
        try (ServerSocket node = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertTrue(check(0, "listen.client = " + node.getLocalPort()).startsWith("SUCCESS: "));
        }
    }
}
