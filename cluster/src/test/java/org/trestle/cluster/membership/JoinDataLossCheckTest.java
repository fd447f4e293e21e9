package org.trestle.cluster.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.cluster.sim.TestTables;

@Tag("slow")
final class JoinDataLossCheckTest {
    private static final int USERS = 20_000;

    /** The maximum message size of a joining node, less the request's envelope. */
    private static final int MAX_BYTES = (64 << 10) - 256;

    private final LocalTables own =
            new LocalTables(TestTables.CATALOG.withTemporaryOwners(tables -> Set.of("guest@example.com")));
    private final LocalTables cluster = new LocalTables();
    private int requests;
    private JoinDataLossCheck comparison;

    @BeforeEach
    void fill() {
        fill(own);
        fill(cluster);
    }

    private static void fill(LocalTables tables) {
        for (int from = 0; from < USERS; from += 1000) {
            Change.Builder change = Change.of();
            for (int i = from; i < from + 1000; i++) {
                change.put("users", "user%06d@example.com".formatted(i), bytes("password " + i));
            }
            tables.commit(change.build());
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static void put(LocalTables tables, String user, String value) {
        tables.commit(Change.of().put("users", user, bytes(value)).build());
    }

    private String losses(boolean firstRelease) {
        comparison = new JoinDataLossCheck("1f", question -> {
            requests++;
            assertTrue(question.length <= MAX_BYTES, question.length + " bytes");
            TableDiffProtocol.DiffRequest asked = TableDiffProtocol.DiffRequest.decode(question);
            boolean unknown = firstRelease && asked.table().startsWith(".");
            List<String> missing = unknown
                    ? asked.entries().stream().map(TableDiffProtocol.Entry::key).toList()
                    : TableDiffProtocol.missing(asked, cluster);
            return CompletableFuture.completedFuture(TableDiffProtocol.encode(missing));
        });
        return comparison
                .run(
                        own,
                        new ArrayList<>(List.of(
                                "users",
                                ".keys",
                                "cluster",
                                "of-account.last-seen",
                                "operators",
                                "settings",
                                "connector-leases",
                                "store-database")))
                .toCompletableFuture()
                .join()
                .toString();
    }

    @Test
    void rejoiningWithIdenticalDataNeedsOneRequest() {
        assertEquals("", losses(false));
        assertEquals(1, requests);
    }

    @Test
    void findsRowsThatOnlyThisNodeHas() {
        put(own, "aaa@example.com", "first");
        put(own, "user010000@example.com", "changed here");
        put(own, "zzz@example.com", "last");
        put(cluster, "user015000x@example.com", "only there, and no loss");
        assertEquals("3 of users (aaa@example.com, user010000@example.com, zzz@example.com)", losses(false));
    }

    @Test
    void internalRowsAreIgnored() {
        put(own, "guest@example.com", "gone from the cluster");
        own.commit(Change.of()
                .put("of-account.last-seen", "user000001@example.com", bytes("yesterday"))
                .put("connector-leases", "cb1", bytes("held"))
                .put("store-database", "url", bytes("entered"))
                .build());
        assertEquals("1 of store-database (url)", losses(false));
    }

    @Test
    void aNewNodeJoinsAnUpgradedClusterThatLacksItsInitialSettings() {
        own.commit(Change.of()
                .put("settings", "api.cisco_page_sizes", bytes("on"))
                .put("settings", "motd", bytes("hello"))
                .build());

        assertTrue(losses(false).matches("1 .*\\(motd\\)"), losses(false));
    }

    /** This is the situation on the nodes of a cluster that is set up over SSH. */
    @Test
    void operatorAccountsAreMatchedByName() {
        for (String name : List.of("admin", "eyes")) {
            own.commit(Change.of().put("operators", name, bytes("salted here")).build());
        }
        cluster.commit(
                Change.of().put("operators", "admin", bytes("salted there")).build());
        cluster.commit(Change.of().put("operators", "bob", bytes("only there")).build());
        assertEquals("1 of operators (eyes)", losses(false));
        assertEquals(Set.of("admin"), comparison.replaced());
        assertEquals("2 of operators (admin, eyes)", losses(true));
    }

    @Test
    void aMemberOfTheFirstReleaseIsAskedRowByRow() {
        put(own, "user010000@example.com", "changed here");
        assertEquals("1 of users (user010000@example.com)", losses(true));
        assertTrue(requests <= 20, requests + " for one table");
    }
}
