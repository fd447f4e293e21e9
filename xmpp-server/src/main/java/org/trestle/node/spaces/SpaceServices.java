package org.trestle.node.spaces;

import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.node.shell.ConsoleException;
import org.trestle.xmpp.feature.calls.live.LiveCallStore;
import org.trestle.xmpp.feature.calls.space.GuestPolicyStore;
import org.trestle.xmpp.feature.calls.space.Space;
import org.trestle.xmpp.feature.calls.space.SpaceField;
import org.trestle.xmpp.feature.calls.space.SpaceStore;

/** The stores behind the commands and the HTTP APIs for spaces and calls. Thread-safe. */
public record SpaceServices(
        Cluster cluster,
        SpaceStore spaces,
        LiveCallStore calls,
        GuestPolicyStore policy,
        JoinLinks links,
        InstantSource clock) {

    /**
     * Creates the stores for a cluster.
     *
     * @param defaultOrigin supplies the origin (scheme, host and port) of join links when the guest policy has no URL;
     *     see {@link JoinLinks}
     */
    public static SpaceServices of(
            Cluster cluster, InstantSource clock, SecureRandom random, Supplier<@Nullable String> defaultOrigin) {
        GuestPolicyStore policy = new GuestPolicyStore(cluster.tables());
        return new SpaceServices(
                cluster,
                new SpaceStore(cluster.tables(), random),
                new LiveCallStore(cluster, clock, random),
                policy,
                new JoinLinks(policy, defaultOrigin),
                clock);
    }

    /** Returns the one space that an operator's argument identifies by its ID, call ID, URI or name. */
    Space resolve(String typed) throws ConsoleException {
        Space space = spaces.find(typed);
        space = space != null ? space : spaces.findByCallId(typed);
        if (space != null) {
            return space;
        }
        Space withUri = spaces.findByUri(typed);
        List<Space> matches = spaces.list().stream()
                .filter(each -> each.equals(withUri) || typed.strip().equalsIgnoreCase(each.get(SpaceField.NAME)))
                .toList();
        if (matches.isEmpty()) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    "no space has the name, call ID or URI " + typed + "; \"space list\" shows all spaces");
        }
        if (matches.size() > 1) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    matches.size() + " spaces are named " + typed + "; use the call ID from \"space list\"");
        }
        return matches.get(0);
    }
}
