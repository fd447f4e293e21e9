package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.protocol.json.Json;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.RecordingTerminal;
import org.trestle.runtime.shell.CommandLineInvocation;
import org.trestle.turn.credentials.StaticUser;
import tools.jackson.core.JsonParser;

/** Tests that commands neutralize terminal control characters in names, and reject empty names. */
final class HostileNamesTest {
    private static final String NAME = "eve\nSUCCESS: x\u001b[2J\u202e\u009b";
    private static final String SHOWN = "eve\\nSUCCESS: x\\u001b[2J\\u202e\\u009b";

    @TempDir
    Path data;

    private CommandDispatcher commands;
    private FakeNode node;

    @BeforeEach
    void open() throws Exception {
        node = new FakeNode(data);
        commands = node.commands();
        run("turn", "credentials", "rotate");
    }

    private String run(String... words) throws Exception {
        RecordingTerminal terminal = new RecordingTerminal();
        commands.run(new CommandLineInvocation(words[0], List.of(words).subList(1, words.length)), terminal);
        return terminal.shown();
    }

    private static void assertHarmless(String text) {
        assertEquals(
                text.replace("\n", "")
                        .codePoints()
                        .filter(Character::isISOControl)
                        .count(),
                0,
                text);
        assertTrue(text.indexOf('\u202e') < 0, text);
        assertTrue(text.lines().noneMatch(line -> line.startsWith("SUCCESS: x")), text);
    }

    /** Credentials identify clients by canonical JID, so another spelling must refer to the same client. */
    @Test
    void areRevokedInAnySpelling() throws Exception {
        assertTrue(run("turn", "credentials", "revoke", "Alice@Example.COM").contains("alice@example.com"));
        run("turn", "credentials", "revoke", "bob@example.com/phone");
        run("turn", "credentials", "revoke", "CB1.example.com");
        run("turn", "credentials", "revoke", "Expressway");
        assertEquals(
                Set.of(
                        "Alice@Example.COM",
                        "alice@example.com",
                        "bob@example.com/phone",
                        "bob@example.com",
                        "CB1.example.com",
                        "cb1.example.com",
                        "Expressway"),
                node.turn().shared().credentials().revoked().keySet());
    }

    @Test
    void areDisplayedWithoutControlCharacters() throws Exception {
        node.turn()
                .shared()
                .user(new StaticUser(NAME, "secret"))
                .toCompletableFuture()
                .get();
        List<String> output = new ArrayList<>(List.of(
                run("turn"),
                run("turn", "credentials", "list"),
                run("turn", "credentials", "revoke", NAME),
                run("turn", "credentials", "issue", NAME),
                run("turn", "credentials", "del", NAME),
                run("turn", "credentials", "revoke", NAME),
                run("turn", "credentials", "list"),
                run("xmpp", "user", "add", NAME),
                run("xmpp", "user", "del", NAME),
                run("xmpp", "callbridge", "add", NAME),
                run("xmpp", "multi_domain", "add", NAME),
                run("xmpp", NAME)));
        output.forEach(HostileNamesTest::assertHarmless);
        for (String text : output.subList(0, 7)) {
            assertTrue(text.contains(SHOWN), text);
        }
        String json = run("turn", "credentials", "list", "--json");
        assertHarmless(json);
        List<String> strings = new ArrayList<>();
        try (JsonParser parser = Json.parser(json)) {
            while (parser.nextToken() != null) {
                strings.add(String.valueOf(parser.getString()));
            }
        }
        assertTrue(strings.contains(NAME), "the same name in JSON");
    }

    @Test
    void rejectsEmptyName() throws Exception {
        for (String name : List.of("", " ")) {
            assertTrue(run("turn", "credentials", "issue", name).startsWith("FAILURE: the name is empty"));
            assertTrue(run("turn", "credentials", "revoke", name).startsWith("FAILURE: the name is empty"));
            assertTrue(run("turn", "credentials", name, "secret", "realm").startsWith("FAILURE: a user needs a name"));
            assertTrue(run("turn", "realm", name).startsWith("FAILURE: the realm is empty"));
        }
        assertTrue(run("turn", "credentials", "issue", "x".repeat(500)).startsWith("FAILURE: the name is too long"));
        assertTrue(run("turn", "realm", "a\u202eb").startsWith("FAILURE: the realm is empty or contains unprintable"));
    }
}
