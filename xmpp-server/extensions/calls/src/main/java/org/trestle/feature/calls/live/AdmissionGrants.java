package org.trestle.feature.calls.live;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.Hmac;
import org.trestle.feature.calls.space.AccessMethod;
import org.trestle.feature.calls.space.GuestPolicy;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.feature.calls.space.MeetingSpaceStore;
import org.trestle.protocol.call.CallProtocol;
import org.trestle.protocol.xml.Element;

/**
 * The ways into a space that are open now. A <i>grant</i> is a fingerprint of one way and of its credential. Tickets,
 * seats and guest accounts record the grant from which they came, and end when the space no longer has that grant. Each
 * method returns null if its way is closed.
 *
 * @param admitsNonMembers whether anyone other than the owner and the members may join now
 * @param admitsMembers whether the space has members, and these may join now
 */
public record AdmissionGrants(MeetingSpace space, GuestPolicy policy, boolean admitsNonMembers, boolean admitsMembers) {
    private static final int FINGERPRINT_BYTES = 8;

    public static AdmissionGrants of(MeetingSpaceStore spaces, MeetingSpace space, GuestPolicy policy) {
        boolean open = !spaces.isSuspended(space);
        return new AdmissionGrants(
                space,
                policy,
                open && space.admitsNonMembers(),
                open && !space.members().isEmpty());
    }

    public @Nullable String owner() {
        String owner = space.get(MeetingSpaceField.OWNER_JID);
        return owner == null ? null : fingerprint("owner", owner);
    }

    /** Returns the grant that all members of the owning group share. */
    public @Nullable String ownerGroup() {
        String group = space.get(MeetingSpaceField.OWNER_GROUP);
        return group == null ? null : fingerprint("group", group);
    }

    /** Returns the grant of an account that is the owner or a member of the owning group. */
    @Nullable
    String ofOwner(String account) {
        return space.isOwnedBy(account) ? owner() : ownerGroup();
    }

    /** Returns the grant that all members of the space share. */
    public @Nullable String member() {
        return admitsMembers ? fingerprint("member", "") : null;
    }

    /** Returns whether an account has left the owning group or the members, whose shared grant has admitted it. */
    public boolean hasLeft(MeetingSpaceStore spaces, String account, String grant) {
        return !spaces.isOwner(space, account)
                && (grant.equals(ownerGroup()) || (!space.members().contains(account) && grant.equals(member())));
    }

    public @Nullable String link() {
        return admitsNonMembers && policy.allowWeblinkAccess()
                ? fingerprint("link", String.valueOf(space.get(MeetingSpaceField.SECRET)))
                : null;
    }

    /** Returns the grant of a signed-in user who enters the call ID and the passcode. */
    public @Nullable String userByCallId() {
        return byCallId("user");
    }

    /** Returns the grant of a guest who enters the call ID and the passcode. */
    public @Nullable String guestByCallId() {
        return policy.admitsByCallId() ? byCallId("guest") : null;
    }

    public List<String> all() {
        return Stream.concat(own(), space.accessMethods().stream().flatMap(this::grantsOf))
                .toList();
    }

    /** Returns the grants that do not come from an access method. */
    private Stream<String> own() {
        return Stream.of(owner(), ownerGroup(), member(), link(), userByCallId(), guestByCallId())
                .filter(Objects::nonNull);
    }

    /**
     * Returns one invitation for each access method and one for the space itself. Each names the grants whose holders may
     * see it, so that a participant passes on only the way by which it came.
     */
    public List<Element> invitationsByGrant() {
        List<Element> all = new ArrayList<>();
        if (!space.accessMethods().isEmpty()) {
            // A bridge of 1.1.0 shows the first invitation to everybody, so that one has no credentials.
            // A node cannot refuse such a bridge, because its requests are the same as today's.
            all.add(restricted(new AdmissionGrants(space, policy, false, false), Stream.empty()));
        }
        space.accessMethods().forEach(method -> all.add(restricted(through(method), grantsOf(method))));
        all.add(restricted(this, own()));
        return all;
    }

    private static Element restricted(AdmissionGrants way, Stream<String> grants) {
        return way.invitation()
                .attribute("grants", grants.collect(Collectors.joining(" ")))
                .build();
    }

    /** Returns the {@code <invitation/>} element, which names the ways of joining that are open to guests. */
    public Element.Builder invitation() {
        boolean byCallId = guestByCallId() != null && space.get(MeetingSpaceField.CALL_ID) != null;
        return Element.of("invitation", CallProtocol.NAMESPACE)
                .attribute("name", space.displayName())
                .attribute("path", link() == null ? null : space.linkPath())
                .attribute("call", byCallId ? space.get(MeetingSpaceField.CALL_ID) : null)
                .attribute("passcode", byCallId ? space.get(MeetingSpaceField.PASSCODE) : null);
    }

    private AdmissionGrants through(AccessMethod method) {
        return new AdmissionGrants(space.through(method), policy, admitsNonMembers, false);
    }

    private Stream<String> grantsOf(AccessMethod method) {
        AdmissionGrants way = through(method);
        return method.get(MeetingSpaceField.CALL_ID) == null
                ? Stream.ofNullable(way.link())
                : Stream.of(way.link(), way.userByCallId(), way.guestByCallId()).filter(Objects::nonNull);
    }

    private @Nullable String byCallId(String way) {
        String passcode = Objects.requireNonNullElse(space.get(MeetingSpaceField.PASSCODE), "");
        return admitsNonMembers ? fingerprint(way, space.joinId() + "\0" + passcode) : null;
    }

    private String fingerprint(String way, String credential) {
        byte[] mac = Hmac.of(
                "HmacSHA256",
                space.id().getBytes(StandardCharsets.UTF_8),
                (way + "\0" + credential).getBytes(StandardCharsets.UTF_8));
        return HexFormat.of().formatHex(Arrays.copyOf(mac, FINGERPRINT_BYTES));
    }
}
