package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.TableKind;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.feature.upload.catalog.UploadStore;

/** On a real node, a deleting command touches only the rows of what it names, or refuses and names the rest. */
@Tag("slow")
@Tag("selection")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class DeletionScopeTest {
    /** Everything that must survive every probe. It has "kept" in its name. */
    private static final String BYSTANDERS = """
            xmpp domain example.com; xmpp user add kept --admin; xmpp multi_domain add kept.example; xmpp muc add kept.example.com;
            xmpp callbridge add kept-bridge; xmpp callbridge grant kept-bridge; xmpp component add kept-gateway;
            xmpp component grant kept-gateway roster; xmpp group add kept-group; xmpp group member add kept-group kept;
            xmpp room create kept@conference.example.com --owner kept@example.com; xmpp room send kept@conference.example.com hello;
            xmpp group room add kept-group kept@conference.example.com; space add kept-space --owner kept; user add kept-operator admin;
            turn credentials add kept-relay; xmpp invite add kept-invitee; xmpp reach open guests kept@example.com;
            xmpp contact set admin mailto:kept@example.com; xmpp federation allow kept.example.org
            """;

    /**
     * Each line has the commands that prepare a deletion, the deletion, a word that every changed row must contain, and what the
     * command names if it must first refuse.
     */
    static final String PROBES = """
            xmpp user add ada; xmpp room create kept-a@conference.example.com --owner ada@example.com; xmpp room send kept-a@conference.example.com hello; space add kept-a --owner ada|xmpp user del ada|ada@|
            xmpp user add bea; xmpp room create kept-b@conference.example.com --owner bea@example.com; xmpp room send kept-b@conference.example.com hello|xmpp user end-access bea|bea@|
            xmpp user add cyd|xmpp user revoke cyd|cyd@|
            xmpp user add dee --admin|xmpp admin del dee|dee@|
            xmpp room create old@conference.example.com; xmpp room send old@conference.example.com hello|xmpp room destroy old@conference.example.com|old@|1 archived message
            xmpp room create log@conference.example.com; xmpp room send log@conference.example.com hello|xmpp store erase log@conference.example.com|log@|1 archived message
            |xmpp room set kept@conference.example.com --persistent off||1 archived message
            |xmpp reset||the component kept-gateway
            xmpp callbridge add cb1; xmpp room affiliate kept@conference.example.com desk@cb1.example.com admin|xmpp callbridge del cb1|cb1|
            xmpp callbridge add cb2; xmpp callbridge grant cb2|xmpp callbridge withdraw cb2|cb2|
            xmpp component add irc1|xmpp component del irc1|irc1|
            xmpp component add irc2; xmpp component grant irc2 roster|xmpp component withdraw irc2 roster|irc2|
            xmpp user add eve; xmpp group add evening; xmpp group member add evening eve; xmpp group room add evening kept-eve@conference.example.com; xmpp room send kept-eve@conference.example.com hello|xmpp group del evening|eve|
            xmpp user add fay; xmpp group add team; xmpp group member add team fay|xmpp group member del team fay|fay@|
            xmpp group add crew; xmpp group room add crew kept-c@conference.example.com|xmpp group room del crew kept-c@conference.example.com|kept-c@|
            xmpp multi_domain add old.example; xmpp user add kept@old.example|xmpp multi_domain del old.example|old.example|
            xmpp muc add old.example.com; xmpp room create kept@old.example.com; xmpp room send kept@old.example.com hello|xmpp muc del old.example.com|old.example.com|
            xmpp multi_domain add meet.example; xmpp room create kept@conference.meet.example; xmpp room send kept@conference.meet.example hello; xmpp jitsi enable meet.example|xmpp jitsi disable meet.example|meet.example|
            xmpp motd add farewell|xmpp motd del|farewell|
            xmpp user add gus; xmpp reach open guests gus@example.com|xmpp reach close guests gus@example.com|gus@|
            xmpp invite add hal|xmpp invite revoke hal@example.com|hal@|
            xmpp contact set abuse mailto:abuse@example.com|xmpp contact del abuse|abuse|
            xmpp federation allow old.example.org|xmpp federation remove old.example.org|old.example.org|
            user add ops1 admin|user del ops1|ops1|
            user add ops2 admin; user ssh enable ops2|user ssh disable ops2|ops2|
            space add Old --uri old47114711 --call-id 47114711|space del 47114711|47114711|
            turn credentials add phone|turn credentials del phone|phone|
            """;

    private NodeUnderTest node;
    private Tables tables;

    @BeforeAll
    void start(@TempDir Path place) throws Exception {
        node = new NodeUnderTest(place, "n1", new HashMap<>()).start().awaitServing();
        tables = node.node().cluster().tables();
        runAll(BYSTANDERS);
    }

    @AfterAll
    void stop() {
        node.close();
    }

    private void runAll(String lines) throws IOException {
        for (String line : lines.isEmpty() ? new String[0] : lines.split(";", -1)) {
            node.run(line.strip());
        }
    }

    static Stream<Arguments> probes() {
        return PROBES.lines().map(line -> Arguments.of((Object[]) line.split("\\|", -1)));
    }

    @ParameterizedTest(name = "{1}")
    @MethodSource("probes")
    void aCommandTouchesOnlyWhatItNames(String preparation, String command, String named, String refusal)
            throws Exception {
        runAll(preparation);
        Map<String, String> before = content();
        if (!refusal.isEmpty()) {
            NodeUnderTest.Result refused = node.attempt(command);
            assertEquals(1, refused.exit(), refused::toString);
            assertTrue(refused.toString().contains(refusal), refused::toString);
            assertEquals(before, content());
        }
        if (named.isEmpty()) {
            return;
        }

        node.run(command + (refusal.isEmpty() ? "" : " --force"));

        Map<String, String> after = content();
        assertNotEquals(before, after);
        List<String> wronglyTouched = new ArrayList<>();
        before.forEach((key, value) -> {
            boolean isNamed = (key + value).contains(named);
            boolean isOthers = key.matches("(rooms|users|archive) kept.*") || value.contains("kept-a");
            boolean isLost = after.get(key) == null || key.startsWith("archive ");
            if (!value.equals(after.get(key)) && (!isNamed || (isOthers && isLost))) {
                wronglyTouched.add(key);
            }
        });
        assertEquals(List.of(), wronglyTouched);
    }

    @Test
    void aShorterRetentionOfMessagesNamesTheFilesThatItWouldDelete() throws IOException {
        UploadRecord.Stored content = new UploadRecord.Stored("blob", "", List.of(), false);
        Instant created = Instant.now().minus(Duration.ofDays(10));
        try (UploadStore uploads = new UploadStore(tables)) {
            uploads.save(new UploadRecord(
                            "kept@example.com", "1".repeat(32), "a", "text/plain", 1, created, content, Change.ABSENT))
                    .toCompletableFuture()
                    .join();
        }

        String refused = node.attempt("xmpp store limits --retention 7").toString();

        assertTrue(refused.contains("would permanently delete 1 uploaded file"), refused);
        node.run("xmpp store limits --retention 20");
        assertTrue(node.run("xmpp upload status").contains("kept for 20 days"));
    }

    /** Returns the stored rows and the size of each room's archive, once the cleanup after deletions has ended. */
    private Map<String, String> content() throws Exception {
        NodeUnderTest.until(
                "the cleanup has ended",
                () -> tables.rows(DeletedAccountTombstones.TABLE).isEmpty());
        Map<String, String> content = new TreeMap<>();
        TablesSnapshot image = tables.image();
        for (String table : image.names()) {
            if (image.catalog().kindOf(table) != TableKind.LIVE_STATE || table.equals("invitations")) {
                image.rows(table)
                        .forEachRemaining(row -> content.put(
                                table + " " + row.key(), new String(row.value(), StandardCharsets.ISO_8859_1)));
            }
        }
        for (Row room : tables.rows("rooms")) {
            content.put("archive " + room.key(), node.run("xmpp store usage " + room.key() + " --json"));
        }
        return content;
    }
}
