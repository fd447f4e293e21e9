package org.trestle.deploy.upgrade;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.client.AccountReader;
import org.trestle.protocol.json.Json;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * The stored data that the released data directories of feature levels 5 to 12 and their backups have in common, as
 * users and operators see it.
 */
final class ReleasedStoreContent {
    private static final String PASSWORD = "a new password";
    private static final String ROOM = "minutes@conference.trestle.test";
    private static final String UPLOAD_SHA256 = "525359ef17342e2ca69e9a5490e247c022d1d8465d5f7ba1665059b4853629e7";

    /** The archives in {@code expected.json}, in the form of {@link AccountReader#archive}. */
    private final Map<String, List<String>> archives = new HashMap<>();

    private String uploadPath = "";

    /** Reads the expected archives, and sets the passwords that the released data does not list. */
    ReleasedStoreContent(Path unpacked, NodeProcess node) throws IOException {
        try (JsonParser json = Json.parser(Files.readAllBytes(unpacked.resolve("expected.json")))) {
            while (json.nextToken() != null) {
                String[] place =
                        json.streamReadContext().pathAsPointer().toString().split("/");
                if (place.length == 2 && place[1].equals("upload")) {
                    uploadPath = json.getString();
                } else if (place.length == 4 && json.currentToken() == JsonToken.VALUE_STRING) {
                    List<String> messages = archives.computeIfAbsent(place[1], owner -> new ArrayList<>());
                    if (place[3].equals("0")) {
                        messages.add(json.getString());
                    } else if (!json.getString().equals("(retracted)")) {
                        messages.set(messages.size() - 1, messages.get(messages.size() - 1) + " " + json.getString());
                    }
                }
            }
        }
        for (String user : List.of("dave", "erin", "ivan")) {
            node.commandWithInput(
                    PASSWORD + "\n", "xmpp", "user", "passwd", user + "@trestle.test", "--password-file", "-");
        }
    }

    void assertCompleteOn(NodeProcess node, String passwordOfBob) throws IOException {
        assertFalse(node.list("xmpp", "user", "list").contains("gone@"), "the deleted account");
        assertContains(node.command("space", "list", "--json"), "7007");
        assertContains(node.command("xmpp", "upload", "status"), "kept for 3650 days");
        new AccountReader(node, "bob", passwordOfBob).close();
        try (AccountReader dave = new AccountReader(node, "dave", PASSWORD);
                AccountReader erin = new AccountReader(node, "erin", PASSWORD);
                AccountReader ivan = new AccountReader(node, "ivan", PASSWORD)) {
            assertEquals(archives.get("dave"), dave.archive(""));
            assertEquals(archives.get("erin"), erin.archive(""));
            assertEquals(archives.get("room"), dave.archive(ROOM));
            assertEquals(
                    List.of("old-1", "old-2", "old-3"),
                    ivan.archive("").stream()
                            .map(message -> message.substring(0, 5))
                            .toList());
            assertContains(ivan.ask("get", "", "<vCard xmlns='vcard-temp'/>"), "Ivan Imported");
            assertContains(ivan.ask("get", "", "<query xmlns='jabber:iq:roster'/>"), "Pen pal");
            assertContains(dave.ask("get", "", "<prefs xmlns='urn:xmpp:mam:2'/>"), "noisy@far.example");
            assertContains(dave.ask("get", "", "<vCard xmlns='vcard-temp'/>"), "Dävé Example");
            assertContains(
                    dave.ask("get", "", "<query xmlns='jabber:iq:private'><note xmlns='urn:example:notes'/></query>"),
                    "private xml");
            assertContains(dave.items("", "urn:example:open"), "open a", "open c", "open d");
            assertContains(dave.items("", "urn:example:secret"), "for me only");
            assertContains(dave.items("", "urn:xmpp:bookmarks:1"), ROOM);
            assertContains(erin.items("pubsub.trestle.test", "news"), "headline");
            assertContains(
                    dave.ask(
                            "get",
                            "pubsub.trestle.test",
                            "<pubsub xmlns='http://jabber.org/protocol/pubsub#owner'><subscriptions node='news'/></pubsub>"),
                    "erin@trestle.test");
            assertEquals(UPLOAD_SHA256, dave.download(uploadPath));
        }
    }

    private static void assertContains(String text, String... parts) {
        for (String part : parts) {
            assertTrue(text.contains(part), () -> part + " is missing from " + text);
        }
    }
}
