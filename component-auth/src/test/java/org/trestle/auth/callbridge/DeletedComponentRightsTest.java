package org.trestle.auth.callbridge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.security.SecureRandom;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.sim.LocalTables;

/** Tests whose rights are removed with a component, among components whose addresses begin alike. */
final class DeletedComponentRightsTest {
    private final LocalTables tables = new LocalTables();
    private final Set<String> holders = new TreeSet<>();
    private final DeletedAccountTombstones tombstones =
            new DeletedAccountTombstones(tables, Runnable::run, List.of((names, deleted) -> {
                holders.removeIf(deleted);
                return CompletableFuture.completedFuture(null);
            }));
    private final CallBridges bridges = new ReplicatedCallBridgeStore(tables, new SecureRandom(), tombstones);

    private static void await(CompletionStage<?> stage) {
        stage.toCompletableFuture().join();
    }

    @BeforeEach
    void serveDomain() {
        await(tables.commit(Change.of()
                .put("domains", "chat.example.org", new byte[0])
                .put(DeletedAccountTombstones.MIGRATIONS, DeletedAccountTombstones.TRACKED, new byte[0])
                .build()));
    }

    @ParameterizedTest
    @CsvSource({
        "irc, ann@irc.chat.example.org",
        "irc.example.org, ann@irc.example.org",
        "irc.sms.chat.example.org, irc.sms.chat.example.org"
    })
    void onlyTheDeletedComponentLosesItsRights(String name, String holder) {
        Set<String> all = Set.of("ann@irc.chat.example.org", "ann@irc.example.org", "irc.sms.chat.example.org");
        List.of("irc", "irc.example.org", "irc.sms.chat.example.org").forEach(each -> await(bridges.add(each)));
        holders.addAll(all);

        await(bridges.del(name));
        await(tombstones.cleanAll());

        assertEquals(
                List.of(holder),
                all.stream().filter(each -> !holders.contains(each)).toList());
    }

    @ParameterizedTest
    @CsvSource({"irc, irc.chat.example.org", "irc.chat.example.org, irc"})
    void theNextOwnerOfAnAddressInheritsNothingUnderAnotherName(String former, String next) {
        await(bridges.add(former));
        holders.add("ann@irc.chat.example.org");
        await(bridges.del(former));

        await(bridges.gateways().add(next, Secret.of("secret")));

        assertEquals(Set.of(), holders);
    }

    @Test
    void aComponentWithAFullAddressIsNoOrphan() {
        await(bridges.add("irc.chat.example.org"));
        assertFalse(tombstones.isOrphaned("ann@irc.chat.example.org"));
    }
}
