package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.operations.backup.BackupTerminal.assertContains;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.auth.accounts.Account;
import org.trestle.feature.calls.BridgeReports;
import org.trestle.feature.calls.live.LiveCall;
import org.trestle.feature.calls.live.LiveCallStore;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.node.migration.GuestRightsCleanupTask;
import org.trestle.operations.backup.BackupTerminal;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.server.ManualTimers;

/** A guest gets no right of a registered account, and loses those that version 1.1.0 has given it. */
final class GuestRightsTest {
    private static final String ALICE = "alice@example.com";
    private static final String GUEST = "guest@example.com";
    private static final String GROUPS = "of-account.groups";

    private final BackupTerminal terminal = new BackupTerminal();
    private final ManualTimers timers = new ManualTimers();
    private FakeNode node;
    private CommandDispatcher commands;
    private GuestRightsCleanupTask cleanup;

    @BeforeEach
    void addOffice(@TempDir Path data) throws IOException {
        node = new FakeNode(data);
        commands = node.commands();
        cleanup = new GuestRightsCleanupTask(
                node.cluster(), node.accounts(), timers, Runnable::run, new SimpleMeterRegistry());
        run("xmpp domain example.com");
        run("xmpp user add alice");
        run("xmpp group add Everyone --all-accounts example.com");
        run("space add Staff --call-id 4711 --owner-group Everyone");
    }

    @AfterEach
    void stopCleanup() {
        cleanup.close();
    }

    @Test
    void noCommandGivesAGuestARight() throws IOException {
        await(node.accounts().addGuest(GUEST, "secret", Instant.now().plusSeconds(3600)));

        for (String line : List.of(
                "xmpp group member add Everyone guest",
                "xmpp admin add guest",
                "xmpp user reset guest",
                "space add Own --owner guest",
                "space set 4711 --owner guest")) {
            assertContains("is a guest", terminal.run(commands, 1, line));
        }
        assertContains(
                "is a guest",
                assertThrows(CompletionException.class, this::addAsMember).getMessage());
        assertEquals(
                List.of(ALICE),
                node.accounts().list().stream().map(Account::jid).toList());
    }

    @Test
    void storedRightsCountForNothingAndEndWithTheUpgrade() throws IOException {
        addGuestOfEarlierRelease();
        assertEquals(List.of("administrator", "group", "owner", "member"), storedRights());
        assertFalse(node.accounts().isAdmin(GUEST));
        assertFalse(node.spaces().spaces().isOwner(space(), GUEST));
        assertFalse(run("xmpp group show Everyone").contains(GUEST));

        runCleanup();

        assertEquals(List.of(), storedRights());
        assertFalse(node.accounts().status(GUEST).isBlocked(Instant.now()));
        assertTrue(node.spaces().spaces().isOwner(space(), ALICE));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void theRightsInAnOlderBackupEndAgain() throws IOException {
        addGuestOfEarlierRelease();
        run("backup snapshot old");
        runCleanup();

        run("backup rollback old --force --restore-access all");
        assertEquals(List.of("administrator", "group", "owner", "member"), storedRights());
        runCleanup();

        assertEquals(List.of(), storedRights());
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void onlyAGuestThatOwnsARunningCallMustJoinAgain() throws IOException {
        addGuestOfEarlierRelease();
        String other = "other@example.com";
        await(node.accounts().addGuest(other, "secret", Instant.now().plusSeconds(3600)));
        run("xmpp callbridge add cb1");
        FakeCalls.start(node);
        LiveCallStore calls = node.spaces().calls();
        List<LiveCall.Member> members = Stream.of(ALICE, GUEST, other)
                .map(jid -> BridgeReports.member(jid, "Name", !jid.equals(other)))
                .toList();
        await(calls.update(calls.inSpace(space().id()), call -> call.withMembers(members, Instant.now())));

        runCleanup();

        assertEquals(
                List.of(GUEST),
                Stream.of(ALICE, GUEST, other)
                        .filter(jid -> node.accounts().status(jid).isExpired(Instant.now()))
                        .toList());
    }

    /** An account that gets its expiry last has the rows that version 1.1.0 has written for a guest. */
    private void addGuestOfEarlierRelease() throws IOException {
        run("xmpp user add guest --admin");
        run("xmpp group member add Everyone guest");
        run("space set 4711 --owner guest");
        addAsMember();
        await(node.accounts().expireAt(GUEST, Instant.now().plusSeconds(3600)));
    }

    private void addAsMember() {
        await(node.spaces().access().addMember(space().id(), GUEST));
    }

    private List<String> storedRights() {
        boolean inGroup = Arrays.equals(
                node.tables.get(GROUPS, ALICE).value(),
                node.tables.get(GROUPS, GUEST).value());
        return Stream.of(
                        node.accounts().hasAdminRole(GUEST) ? "administrator" : "",
                        inGroup ? "group" : "",
                        space().isOwnedBy(GUEST) ? "owner" : "",
                        space().members().contains(GUEST) ? "member" : "")
                .filter(right -> !right.isEmpty())
                .toList();
    }

    private MeetingSpace space() {
        return node.spaces().spaces().findByCallId("4711");
    }

    private void runCleanup() {
        for (int second = 0; second < 20; second++) {
            timers.advance(Duration.ofSeconds(1));
        }
    }

    private String run(String line) throws IOException {
        return terminal.run(commands, 0, line);
    }

    private static void await(CompletionStage<?> stage) {
        stage.toCompletableFuture().orTimeout(60, TimeUnit.SECONDS).join();
    }
}
