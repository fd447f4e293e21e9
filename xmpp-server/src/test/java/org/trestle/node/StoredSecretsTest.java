package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.StoredSecret;

final class StoredSecretsTest {
    /** The tables that hold only hashes of long random tokens, from which nothing can be guessed. */
    private static final String WITH_HASHES = ".page-sessions invitations invited-accounts of-account.device-passwords";

    private static final String WITHOUT_SECRETS = """
            .acme-challenges .deleted-names .dismissals .floating-addresses .migrations .node-invitation-creators .oidc-link-guard .old-secret-uses .public-names
            .restore .staged .store .turn-relays .turn-revocations .turn-revoked alarms-told archive-senders connector-leases
            call-event-spaces call-events call-totals callbridge-grace callbridge-grants callbridge-handover calls draining federation federation-links
            group-names groups guest-policy jitsi jitsi-switches join-page-images of-account.archive-preferences
            of-account.avatar of-account.blocking of-account.correspondents of-account.group-bookmarks
            of-account.groups of-account.guest-admission of-account.guest-bridge of-account.last-seen
            of-account.ldap-entry of-account.ldap-profile of-account.newest-space of-account.offline
            of-account.offline-overflow of-account.offline-taker of-account.oidc-link of-account.oidc-logout of-account.pubsub-members of-account.pubsub-remote
            of-account.reserved-addresses of-account.restoring of-account.revocations of-account.rosters
            of-account.shared-contacts of-account.spam-reports of-account.standing of-room.av-moderation
            of-room.ban-reasons of-room.begun of-room.breakout of-room.creator of-room.files of-room.groups
            of-room.host of-room.jingle of-room.metadata of-room.names of-room.permissions of-room.polls of-room.restoring of-room.speaker-stats
            of-room.vcard of-room.votes older-api operators.ssh pubsub-nodes room-events room-occupants room-services
            settings socks-proxy space-addresses space-hosts store-limits turn-settings upload-policy components.seen
            bridge-call-ids bridge-health bridge-homes bridge-placements callbridge-drains callbridge-pools
            """;

    @Test
    void everyTableDeclaresItsSecretsOrHasNone() {
        Set<String> declared = Capability.catalogOf(Capabilities.declarations()).names();
        Set<String> classified = new TreeSet<>(List.of((WITHOUT_SECRETS + WITH_HASHES).split("\\s+")));
        secrets().forEach(secret -> classified.addAll(secret.tables()));

        Set<String> missing = new TreeSet<>(declared);
        missing.removeAll(classified);
        assertEquals(Set.of(), missing, "declare their secrets with Capability.Builder.secret, or list them here");
        classified.removeAll(declared);
        assertEquals(Set.of(), classified, "these tables do not exist");
    }

    @Test
    void theCaIsReplacedFirst() {
        assertEquals("cluster-ca", secrets().get(0).name());
    }

    private static List<StoredSecret> secrets() {
        return Capabilities.declarations().stream()
                .flatMap(capability -> capability.secrets().stream())
                .toList();
    }
}
