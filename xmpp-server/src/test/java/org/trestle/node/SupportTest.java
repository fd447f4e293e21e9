package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.feature.turn.external.ExternalTurnServer.Field;
import org.trestle.feature.turn.external.ExternalTurnServerStore;
import org.trestle.operations.diagnostics.support.SupportCommands;
import org.trestle.runtime.console.ApiCommandCall;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;

/**
 * Puts a distinctive secret in every place that holds one, and checks that the support bundle contains none of them in
 * any encoding.
 */
@Tag("slow")
@Tag("selection")
final class SupportTest {
    @TempDir
    Path data;

    private final List<String> secrets = new ArrayList<>();

    private String secret(String text) {
        secrets.add(text);
        return text;
    }

    private static void run(CommandDispatcher commands, String words, Map<String, List<String>> fields)
            throws Exception {
        ConsoleCommand<?> verb = commands.find(List.of(words.split(" ")));
        ApiCommandCall.Outcome outcome = ApiCommandCall.run(verb, fields, "admin", ConsoleCommand.Permission.CHANGE);
        assertEquals(0, outcome.exit(), words + ": " + outcome.json());
    }

    private static Map<String, String> unpacked(byte[] zip) throws IOException {
        Map<String, String> texts = new LinkedHashMap<>();
        try (ZipInputStream in = new ZipInputStream(new ByteArrayInputStream(zip), StandardCharsets.UTF_8)) {
            for (ZipEntry entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
                texts.put(entry.getName(), new String(in.readAllBytes(), StandardCharsets.UTF_8));
            }
        }
        return texts;
    }

    private static Map<String, String> bundle(CommandDispatcher commands) throws Exception {
        ConsoleCommand<?> bundle = commands.find(List.of("support", "bundle"));
        String json = ApiCommandCall.run(bundle, Map.of(), "admin", ConsoleCommand.Permission.CHANGE)
                .json();
        int start = json.indexOf("base64,") + "base64,".length();
        return unpacked(Base64.getDecoder().decode(json.substring(start, json.indexOf('"', start))));
    }

    @Test
    void aCommandThatWaitsDelaysNoOther() throws Exception {
        CompletableFuture<String> secondRan = new CompletableFuture<>();
        OutputFields<String> text = OutputFields.of(
                fields -> fields.with("text", OutputSchema.TEXT, each -> each).withText(each -> each));
        CommandDispatcher collected = new CommandDispatcher(List.of(
                ConsoleCommand.readOnly(
                        "first",
                        "",
                        "waits for the second",
                        text,
                        request -> secondRan
                                .completeOnTimeout("alone", 30, TimeUnit.SECONDS)
                                .join()),
                ConsoleCommand.readOnly("second", "", "releases the first", text, request -> {
                    secondRan.complete("together");
                    return "done";
                })));
        SupportCommands support = new SupportCommands(collected, new FakeNode(data).support(data));
        support.start();

        Map<String, String> texts =
                bundle(new CommandDispatcher(CommandDefinition.bind(SupportCommands.definitions(), support)));

        assertEquals("$ first\ntogether", texts.get("cluster/first.txt"));
        assertEquals("$ second\ndone", texts.get("cluster/second.txt"));
    }

    @Test
    void bundleContainsNoCallId() throws Exception {
        try (Node node = RunningNodeFixture.startNode(data)) {
            run(node.commands(), "space add", Map.of("name", List.of("Board"), "call-id", List.of("730914628")));

            Map<String, String> texts = bundle(node.commands());

            assertTrue(texts.getOrDefault("cluster/space-list.txt", "").contains("Board"), texts.keySet()::toString);
            texts.forEach((name, text) -> assertTrue(!text.contains("730914628"), name));
        }
    }

    @Test
    void bundleContainsNoSecret() throws Exception {
        FakeNode node = new FakeNode(data);
        CommandDispatcher commands = node.commands();
        run(commands, "xmpp domain", Map.of("domain-name", List.of("example.com")));
        run(
                commands,
                "xmpp user add",
                Map.of("jid", List.of("alice@example.com"), "password", List.of(secret("Pw-of-alice-81"))));
        run(
                commands,
                "xmpp callbridge add-secret",
                Map.of("name", List.of("cb1"), "secret", List.of(secret("kvgP1SRzWVabhiPVAb1"))));
        run(
                commands,
                "user add",
                Map.of(
                        "name",
                        List.of("root"),
                        "value",
                        List.of("admin"),
                        "password",
                        List.of(secret("Pw-of-root-82"))));
        node.turn
                .shared()
                .user(new org.trestle.turn.credentials.StaticUser("relay", secret("Pw-of-relay-83")))
                .toCompletableFuture()
                .join();
        node.turn
                .shared()
                .rotate(secret("shared-key-of-all-relays-84"), node.turn.now())
                .toCompletableFuture()
                .join();
        new ExternalTurnServerStore(node.cluster().tables())
                .add(Map.of(
                        Field.SERVER_ADDRESS,
                        "turn.example.com",
                        Field.USERNAME,
                        "bridge",
                        Field.PASSWORD,
                        secret("Pw-of-other-85")))
                .toCompletableFuture()
                .join();
        run(commands, "pki selfsigned", Map.of("basename", List.of("own"), "attribute", List.of("CN:example.com")));
        Arrays.stream(Files.readString(data.resolve("pki/own.key")).split("\n"))
                .filter(line -> !line.startsWith("-"))
                .forEach(this::secret);
        // Secrets that a bug in Trestle or a library could leave in the log.
        node.log("cb1 came with kvgP1SRzWVabhiPVAb1, "
                + Base64.getEncoder().encodeToString("Pw-of-relay-83".getBytes(StandardCharsets.UTF_8)));
        node.log("Cookie: " + secret("session=86-86-86") + "; password=" + secret("Pw-that-nobody-knows-87"));
        node.log(Files.readString(data.resolve("pki/own.key")).replace('\n', ' '));
        node.log("join trestle-" + secret("aevkfsbvxhoiwte7uoedrg7g2uc3j4ieu3oli6ocooa5g32cirq"));

        Map<String, String> texts = bundle(commands);

        assertEquals("index.txt", texts.keySet().iterator().next());
        for (String name : List.of(
                "xmpp1/machine.txt",
                "xmpp1/options.txt",
                "xmpp1/certificates.txt",
                "xmpp1/log.txt",
                "xmpp1/xmpp-cluster-status.txt",
                "cluster/xmpp-doctor.txt",
                "cluster/xmpp-alarms.txt",
                "cluster/xmpp-refusals.txt",
                "cluster/xmpp-cluster-elections.txt",
                "cluster/dns-check.txt",
                "cluster/probe-callbridge-cb1.txt")) {
            assertTrue(texts.containsKey(name), name + " of " + texts.keySet());
        }
        String all = String.join("\n", texts.values());
        assertTrue(all.contains("alice@example.com"), "addresses are not removed");
        for (String secret : secrets) {
            byte[] bytes = secret.getBytes(StandardCharsets.UTF_8);
            for (String form : List.of(
                    secret,
                    Base64.getEncoder().withoutPadding().encodeToString(bytes),
                    HexFormat.of().formatHex(bytes),
                    HexFormat.of().withUpperCase().formatHex(bytes))) {
                texts.forEach((name, text) -> assertTrue(!text.contains(form), name + " has " + secret));
            }
        }
    }
}
