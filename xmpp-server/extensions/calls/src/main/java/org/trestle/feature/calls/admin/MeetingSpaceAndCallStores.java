package org.trestle.feature.calls.admin;

import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.calls.live.LiveCallStore;
import org.trestle.feature.calls.space.GuestPolicyStore;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.feature.calls.space.MeetingSpaceStore;
import org.trestle.feature.calls.space.SpaceAccessEditor;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.shell.ConsoleException;

/** The stores behind the commands and the HTTP APIs for spaces and calls. Thread-safe. */
public record MeetingSpaceAndCallStores(
        Cluster cluster,
        MeetingSpaceStore spaces,
        SpaceAccessEditor access,
        LiveCallStore calls,
        GuestPolicyStore policy,
        GuestJoinLinkBuilder links,
        InstantSource clock) {

    /**
     * Creates the stores for a cluster.
     *
     * @param defaultOrigin supplies the origin (scheme, host and port) of join links when the guest policy has no URL;
     *     see {@link GuestJoinLinkBuilder}
     */
    public static MeetingSpaceAndCallStores of(
            Cluster cluster, InstantSource clock, SecureRandom random, Supplier<@Nullable String> defaultOrigin) {
        GuestPolicyStore policy = new GuestPolicyStore(cluster.tables());
        return new MeetingSpaceAndCallStores(
                cluster,
                new MeetingSpaceStore(cluster.tables(), random),
                new SpaceAccessEditor(cluster, random),
                new LiveCallStore(cluster, clock, random),
                policy,
                new GuestJoinLinkBuilder(policy, defaultOrigin),
                clock);
    }

    /**
     * Returns the one space that the first argument identifies by its ID, call ID, URI or name, as the caller may see it. A
     * hidden call ID identifies none, because the caller could otherwise guess it without a limit.
     */
    public MeetingSpace resolve(ConsoleRequest request) throws ConsoleException {
        String typed = request.argument(0);
        MeetingSpace space = spaces.find(typed);
        space = space != null ? space : unlessHidden(spaces.findByCallId(typed), request);
        if (space != null) {
            return space.shownTo(request.maySeeSecrets());
        }
        MeetingSpace withUri = unlessHidden(spaces.findByUri(typed), request);
        List<MeetingSpace> matches = spaces.list().stream()
                .map(each -> each.shownTo(request.maySeeSecrets()))
                .filter(each -> (withUri != null && each.id().equals(withUri.id()))
                        || typed.strip().equalsIgnoreCase(each.get(MeetingSpaceField.NAME)))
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

    private static @Nullable MeetingSpace unlessHidden(@Nullable MeetingSpace found, ConsoleRequest request) {
        String typed = MeetingSpaceField.CALL_ID.normalize(request.argument(0));
        return found == null
                        || request.maySeeSecrets()
                        || MeetingSpace.mask(found.openCallIds(), typed).equals(typed)
                ? found
                : null;
    }
}
