package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.operations.backup.BackupTerminal.assertContains;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.admin.capability.Capability;
import org.trestle.auth.accounts.IdentityLink;
import org.trestle.auth.accounts.ReplicatedAccountStore;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.feature.calls.space.MeetingSpaceStore;
import org.trestle.feature.calls.space.SpaceAccessEditor;
import org.trestle.feature.cleanup.TombstoneCleanupTask;
import org.trestle.operations.backup.BackupTerminal;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.xmpp.policy.BridgeGuestStore;

/** The commands that show and end all access of a user. {@code RevocationTest} uses ended grants over real connections. */
@Tag("slow")
@Tag("selection")
final class UserGrantsTest {
    private static final String SAM = "sam@example.com";

    /** The tables that give no user any access. They hold settings, data, live state, or the access of others than users. */
    private static final String WITHOUT_ACCESS = """
            .acme .acme-challenges .applied-settings .auth .deleted-names .dismissals .floating-addresses .migrations .oidc-link-guard .old-secret-uses .public-names .restore .staged
            .store .turn-keys .turn-relays .turn-revocations .turn-revoked alarms-told archive-senders connector-leases
            backup-schedule bridge-calls callbridge-grace callbridge-grants callbridge-handover callbridges calls cluster components domains draining edge-names edges
            federation federation-links group-names groups guest-policy jitsi jitsi-file-keys jitsi-switches
            jitsi-tokens join-page-images ldap-sources of-account.archive-preferences of-account.avatar
            of-account.blocking of-account.correspondents of-account.last-seen of-account.ldap-profile
            of-account.newest-space of-account.offline of-account.offline-overflow of-account.offline-taker of-account.oidc-logout of-account.pubsub-remote
            of-account.replaced-passwords of-account.reserved-addresses of-account.restoring of-account.revocations of-account.spam-reports
            of-account.group-bookmarks call-event-spaces call-events call-totals call-webhook
            of-room.av-moderation of-room.ban-reasons of-room.begun of-room.breakout of-room.creator of-room.files
            of-room.host of-room.jingle of-room.metadata of-room.permissions of-room.polls of-room.restoring of-room.speaker-stats of-room.vcard
            of-room.votes oidc-provider older-api operators operators.ssh pubsub-nodes room-events room-occupants
            room-services settings socks-proxy space-addresses space-hosts store-database store-limits turn-keys
            turn-servers turn-settings turn-users upload-bucket upload-policy components.seen
            bridge-call-ids bridge-health bridge-homes bridge-placements callbridge-drains callbridge-pools
            """;

    private final BackupTerminal terminal = new BackupTerminal();
    private FakeNode node;
    private CommandDispatcher commands;

    @BeforeEach
    void addUser(@TempDir Path data) throws IOException {
        node = new FakeNode(data);
        commands = node.commands();
        run("xmpp domain example.com");
        run("xmpp user add sam --admin");
    }

    private String run(String line) throws IOException {
        return terminal.run(commands, 0, line);
    }

    @Test
    void everyTableHasASourceOfAccessOrGrantsNothing() {
        Set<String> declared = Capability.catalogOf(Capabilities.declarations()).names();
        Set<String> classified = new TreeSet<>(List.of(WITHOUT_ACCESS.strip().split("\\s+")));
        Capabilities.declarations().forEach(capability -> classified.addAll(capability.accessTables()));
        Set<String> missing = new TreeSet<>(declared);
        missing.removeAll(classified);
        assertEquals(Set.of(), missing, "declare these tables with Capability.Builder.access, or list them here");
        classified.removeAll(declared);
        assertEquals(Set.of(), classified, "these tables do not exist");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " --keep-memberships"})
    void endedAccessDoesNotReturnWithTheAccount(String option) throws IOException {
        run("xmpp group add Sales --roster off");
        run("xmpp group member add Sales sam");
        run("space add Team --call-id 4711 --owner sam");
        run("space add Sales --call-id 4712 --owner-group Sales");
        run("xmpp user reset sam");
        List<String> links = List.of(secret("4711"), secret("4712"));
        List<String> password = ((ReplicatedAccountStore) node.accounts()).passwordVersions(SAM);
        assertEquals(
                "login administrator password link space-link space-link space group known-secret known-secret",
                kinds("xmpp user access sam"));

        run("xmpp user end-access sam" + option);
        assertTrue(node.accounts().status(SAM).disabled());
        run("xmpp user enable sam");

        assertEquals(
                option.isEmpty()
                        ? "login password known-secret known-secret known-secret"
                        : "login password space-link space-link space group known-secret known-secret",
                kinds("xmpp user access sam"));
        assertFalse(node.accounts().hasAdminRole(SAM));
        assertNotEquals(password, ((ReplicatedAccountStore) node.accounts()).passwordVersions(SAM));
        assertFalse(links.contains(secret("4711")) || links.contains(secret("4712")));
        assertContains("no open links", run("xmpp invite list"));
    }

    @Test
    void anOwnerWhoIsAlsoAMemberLosesBothAndTheCallIdGetsAPasscode() throws IOException {
        run("space add Team --call-id 4711 --owner sam --passcode none");
        run("space add Other --call-id 4712 --passcode none");
        MeetingSpaceStore spaces = new MeetingSpaceStore(node.tables, new SecureRandom());
        MeetingSpace other = spaces.findByCallId("4712");
        new SpaceAccessEditor(node.cluster(), new SecureRandom())
                .addMember(spaces.findByCallId("4711").id(), SAM)
                .toCompletableFuture()
                .join();

        assertContains("the call ID alone opens Other", run("xmpp user end-access sam"));

        MeetingSpace team = spaces.findByCallId("4711");
        assertFalse(team.isOwnedBy(SAM) || team.members().contains(SAM));
        assertNotNull(team.get(MeetingSpaceField.PASSCODE));
        assertEquals(other, spaces.findByCallId("4712"));
    }

    @Test
    void anAccountWithSingleSignOnLosesItsDevicePasswords() throws IOException {
        ReplicatedAccountStore accounts = (ReplicatedAccountStore) node.accounts();
        accounts.linked()
                .link(SAM, new IdentityLink("https://id.example", "1"), change -> {})
                .thenCompose(linked -> accounts.devicePasswordStore().issue(SAM, "Phone", null))
                .toCompletableFuture()
                .join();
        assertEquals(
                "login administrator single-sign-on device-password known-secret known-secret",
                kinds("xmpp user access sam"));
        assertContains("disabled:\nsingle-sign-on", run("xmpp user end-access sam"));
        assertEquals(List.of(), accounts.devicePasswordStore().list(SAM));
    }

    @ParameterizedTest
    @ValueSource(strings = {"revoke", "passwd", "disable", "del", "end-access"})
    void aResetLinkEndsWithTheLogins(String command) throws IOException {
        run("xmpp user reset sam");
        assertContains(SAM, run("xmpp invite list"));
        run("xmpp user " + command + " sam");
        run(command.equals("del") ? "xmpp user add sam" : "xmpp user enable sam");
        assertContains("no open links", run("xmpp invite list"));
    }

    @Test
    void theGuestsOfADeletedCallBridgeExpire() throws IOException {
        run("xmpp callbridge add cb1");
        run("xmpp callbridge add cb2");
        ReplicatedAccountStore accounts = (ReplicatedAccountStore) node.accounts();
        Map<String, String> sources = Map.of(
                "created@example.com", "cb1.example.com",
                "admitted@example.com", "call@cb1.example.com",
                "other@example.com", "call@cb2.example.com");
        sources.forEach((guest, source) -> accounts.addGuest(
                        guest, "secret", Instant.now().plusSeconds(3600))
                .thenCompose(added -> new BridgeGuestStore(node.cluster()).add(guest, source))
                .toCompletableFuture()
                .join());

        run("xmpp callbridge del cb1");
        try (TombstoneCleanupTask cleanup = NodeAuthentication.cleanupTask(
                node.cluster(), FakeStore.empty(), new FrozenTimers(), Runnable::run, new SimpleMeterRegistry())) {
            cleanup.names()
                    .cleanAll()
                    .toCompletableFuture()
                    .orTimeout(20, TimeUnit.SECONDS)
                    .join();
        }

        assertEquals(
                List.of("other@example.com"),
                sources.keySet().stream()
                        .filter(guest -> accounts.keys(guest) != null)
                        .toList());
    }

    private String kinds(String line) throws IOException {
        return String.join(
                " ", run(line).lines().map(each -> each.split(" ")[0]).toList());
    }

    private String secret(String callId) {
        return new MeetingSpaceStore(node.tables, new SecureRandom())
                .findByCallId(callId)
                .linkPath();
    }
}
