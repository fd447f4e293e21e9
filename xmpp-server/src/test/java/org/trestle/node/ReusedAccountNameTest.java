package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.operations.backup.BackupTerminal.assertContains;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.admin.capability.Capability;
import org.trestle.auth.accounts.Accounts;
import org.trestle.cluster.api.Change;
import org.trestle.feature.cleanup.TombstoneCleanupTask;
import org.trestle.operations.backup.BackupTerminal;
import org.trestle.runtime.console.CommandDispatcher;

/** A new account inherits nothing from a deleted one of its name, in any table. */
final class ReusedAccountNameTest {
    private static final String SAM = "samantha@example.com";

    /** The tables from which a cleaner or the synchronization of groups removes a deleted account. */
    private static final String CLEANED =
            "users .deleted-names settings spaces rooms of-room.names of-room.creator of-room.groups pubsub-nodes";

    /** The tables whose rows are bound to one account's identity or session, and are void for a later account. */
    private static final String BOUND = """
        .page-sessions invitations invited-accounts archive-senders connector-leases room-occupants of-room.av-moderation
        of-room.breakout of-room.host of-room.jingle .node-invitation-creators
        """;

    /** The tables that keep history or bans, which give no right. The manual lists them under "Delete a user". */
    private static final String KEPT = """
        .dismissals .turn-revocations .turn-revoked calls call-events room-events of-room.ban-reasons of-room.files
        of-room.metadata of-room.permissions of-room.polls of-room.speaker-stats of-room.votes .applied-settings bridge-calls
        """;

    private static final String WITHOUT_ACCOUNTS = """
        .acme .acme-challenges .auth .floating-addresses .migrations .oidc-link-guard .old-secret-uses .public-names .restore .staged .store .turn-keys
        .turn-relays alarms-told backup-schedule call-event-spaces call-totals call-webhook callbridge-grace callbridge-grants callbridge-handover
        callbridges cluster components components.seen domains draining edge-names edges federation federation-links group-names
        groups guest-policy jitsi jitsi-file-keys jitsi-switches jitsi-tokens join-page-images ldap-sources
        of-room.begun of-room.restoring of-room.vcard oidc-provider older-api operators operators.ssh room-services
        socks-proxy space-addresses space-hosts store-database store-limits turn-keys turn-servers turn-settings
        turn-users upload-bucket upload-policy bridge-call-ids bridge-health bridge-homes bridge-placements callbridge-drains callbridge-pools
        """;

    private final Set<String> declared =
            Capability.catalogOf(Capabilities.declarations()).names();
    private final BackupTerminal terminal = new BackupTerminal();
    private FakeNode node;
    private CommandDispatcher commands;

    @BeforeEach
    void addUsers(@TempDir Path data) throws IOException {
        node = new FakeNode(data);
        commands = node.commands();
        run("xmpp domain example.com");
        run("xmpp user add alice");
        run("xmpp user add samantha --admin");
    }

    @Test
    void everyTableHasARuleForDeletedAccounts() {
        Set<String> shared = new TreeSet<>(declared);
        shared.removeIf(table -> table.startsWith(Accounts.DATA_TABLE_PREFIX));

        assertEquals(
                shared,
                names(String.join(" ", CLEANED, BOUND, KEPT, WITHOUT_ACCOUNTS)),
                "list each table here; one that grants an account anything needs a cleaner in TombstoneCleanupTask");
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void noTableKeepsARightOfADeletedAccount() throws IOException {
        run("xmpp group add Sales");
        run("xmpp group member add Sales samantha alice");
        run("xmpp group room add Sales sales@conference.example.com");
        run("space add Team --call-id 4711 --owner samantha");
        await(node.spaces()
                .access()
                .addMember(node.spaces().spaces().findByCallId("4711").id(), SAM));
        run("xmpp user reset samantha");
        run("xmpp reach open guests " + SAM);
        run("xmpp reach open example.com " + SAM);
        run("xmpp reach open guests alice@example.com");
        run("xmpp user disable samantha");
        Change.Builder own = Change.of();
        declared.stream()
                .filter(table -> table.startsWith(Accounts.DATA_TABLE_PREFIX))
                .filter(table -> node.tables.get(table, SAM) == null)
                // Files outlast their account, and LinkTrackerTest checks that a namesake has no right to them.
                .filter(table -> !table.equals(Accounts.UPLOADS_TABLE))
                .forEach(table -> own.put(table, SAM + "/row", new byte[1]));
        await(node.tables.commit(own.build()));
        assertTrue(tablesThatName(SAM).containsAll(names("users settings spaces rooms of-room.groups")));

        await(node.accounts().del(SAM));
        cleanUp();
        run("xmpp group set Sales --description synchronized");

        Set<String> left = tablesThatName(SAM);
        left.removeAll(names(BOUND + KEPT));
        assertEquals(Set.of(), left);
        run("xmpp user add samantha");
        run("xmpp user add newcomer");
        assertEquals(
                run("xmpp user access newcomer").replace("newcomer", "samantha"), run("xmpp user access samantha"));
        assertEquals(
                "guests may reach alice@example.com", run("xmpp reach list").strip());
    }

    @Test
    void theAddressesOfADeletedCallBridgeAreClosed() throws IOException {
        run("xmpp callbridge add cb1");
        run("xmpp reach open guests cb1.example.com");
        run("xmpp reach open guests desk@cb1.example.com");

        run("xmpp callbridge del cb1");
        cleanUp();

        assertContains("nothing is opened", run("xmpp reach list"));
    }

    private void cleanUp() {
        try (TombstoneCleanupTask cleanup = NodeAuthentication.cleanupTask(
                node.cluster(), FakeStore.empty(), new FrozenTimers(), Runnable::run, new SimpleMeterRegistry())) {
            await(cleanup.names().cleanAll());
        }
    }

    private Set<String> tablesThatName(String jid) {
        return declared.stream()
                .filter(table -> node.tables.rows(table).stream()
                        .anyMatch(row ->
                                (row.key() + new String(row.value(), StandardCharsets.ISO_8859_1)).contains(jid)))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static Set<String> names(String words) {
        return new TreeSet<>(List.of(words.strip().split("\\s+")));
    }

    private String run(String line) throws IOException {
        return terminal.run(commands, 0, line);
    }

    private static void await(CompletionStage<?> stage) {
        stage.toCompletableFuture().orTimeout(60, TimeUnit.SECONDS).join();
    }
}
