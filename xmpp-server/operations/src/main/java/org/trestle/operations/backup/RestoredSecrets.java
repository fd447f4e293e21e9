package org.trestle.operations.backup;

import java.security.SecureRandom;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.auth.callbridge.ComponentSecrets;
import org.trestle.auth.callbridge.ReplicatedCallBridgeStore;
import org.trestle.auth.callbridge.Secret;
import org.trestle.base.text.NameLists;
import org.trestle.cluster.api.Tables;

/** Describes the secrets that a restore has given the call bridges and gateways. A new cluster cannot know of later changes. */
final class RestoredSecrets {
    private static final int MAX_LISTED_NAMES = 20;

    private RestoredSecrets() {}

    /** Returns no line if there are no components. */
    static List<String> describe(Tables tables) {
        CallBridges components = new ReplicatedCallBridgeStore(tables, new SecureRandom());
        List<String> names = components.componentNames();
        if (names.isEmpty()) {
            return List.of();
        }
        String listed = NameLists.abbreviate(
                names, MAX_LISTED_NAMES, name -> name + " (" + fingerprints(components.secretsOf(name)) + ")");
        return List.of("the call bridges and components have their secrets of that time: " + listed
                + ". A secret that was retired or replaced since is valid again, and a newer one is refused;"
                + " correct that with \"xmpp callbridge set-secret <name>\" or \"xmpp component set-secret <name>\"");
    }

    private static String fingerprints(@Nullable ComponentSecrets secrets) {
        return Stream.ofNullable(secrets)
                .flatMap(each -> each.valid().stream())
                .map(Secret::fingerprint)
                .collect(Collectors.joining(" and the old secret "));
    }
}
