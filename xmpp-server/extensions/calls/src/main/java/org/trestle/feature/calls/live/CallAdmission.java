package org.trestle.feature.calls.live;

import java.security.SecureRandom;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.callbridge.CallBridge;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.auth.callbridge.Secret;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.calls.live.AdmissionResult.Admitted;
import org.trestle.feature.calls.live.AdmissionResult.Denied;
import org.trestle.feature.calls.live.AdmissionResult.Reason;
import org.trestle.feature.calls.space.GuestPolicy;
import org.trestle.feature.calls.space.GuestPolicyStore;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.feature.calls.space.MeetingSpaceException;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.feature.calls.space.MeetingSpaceStore;
import org.trestle.feature.calls.space.RandomIds;
import org.trestle.protocol.call.AdmissionTicket;
import org.trestle.protocol.call.AdmissionTicket.Kind;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.handover.AdmissionRequestStore;
import org.trestle.xmpp.policy.BridgeGuestStore;

/**
 * Decides who may join a space (a permanent call address), starts the space's call, and issues the signed ticket that
 * the participant presents to the call bridge. Callers must apply the rate limits. The returned stages never fail; a
 * failure is returned as a denial. Stateless and thread-safe.
 */
public final class CallAdmission {
    private static final int NONCE_BYTES = 12;
    private static final int NICKNAME_BYTES = 8;
    private static final int GENERATED_SECRET_CHARS = 22;

    private final Cluster cluster;
    private final MeetingSpaceStore spaces;
    private final GuestPolicyStore policy;
    private final LiveCallStore calls;
    private final CallBridges callBridges;
    private final InstantSource clock;
    private final SecureRandom random;

    /**
     * The credentials with which a guest or a user asks to join a call. A value that was not given is an empty string.
     *
     * @param id a call ID; a join link may contain the ID of the space instead
     * @param secret the secret from a join link
     */
    public record JoinCredentials(String id, String passcode, String secret) {

        /** Returns whether the link's secret looks like a generated one. A script can also set a short secret, which could be guessed. */
        public boolean hasUnguessableSecret() {
            return MeetingSpaceField.SECRET.normalize(secret).length() >= GENERATED_SECRET_CHARS
                    && secret.chars().anyMatch(Character::isUpperCase)
                    && secret.chars().anyMatch(Character::isLowerCase);
        }

        /** Returns a text that is equal for equal credentials. It contains the secrets. */
        public String guessedValue() {
            return id.length() + " " + passcode.length() + " " + id + passcode + secret;
        }

        @Override
        public String toString() {
            return "JoinCredentials[" + id + "]";
        }
    }

    public CallAdmission(Cluster cluster, CallBridges callBridges, InstantSource clock, SecureRandom random) {
        this.cluster = cluster;
        this.spaces = new MeetingSpaceStore(cluster.tables(), random);
        this.policy = new GuestPolicyStore(cluster.tables());
        this.calls = new LiveCallStore(cluster, clock, random);
        this.callBridges = callBridges;
        this.clock = clock;
        this.random = random;
    }

    public GuestPolicy policy() {
        return policy.get();
    }

    /**
     * Returns whether any space (permanent call address) exists. If one does, a request with a wrong call ID may be an
     * attempt to guess a valid one.
     */
    public boolean hasSpaces() {
        return !spaces.isEmpty();
    }

    /** Returns whether the account owns the space, or belongs to the group that owns it. */
    public boolean isOwner(MeetingSpace space, String account) {
        return spaces.isOwner(space, account);
    }

    /** Returns the space that a call ID or a join link names, or null. */
    public @Nullable MeetingSpace find(JoinCredentials credentials) {
        MeetingSpace space = spaces.findByCallId(credentials.id());
        return space != null || credentials.secret().isEmpty() ? space : spaces.find(credentials.id());
    }

    /**
     * Checks the credentials for a space. Returns null if they are accepted, and otherwise the reason for the refusal,
     * which is meant for the log.
     *
     * @param user the bare JID of a user who has signed in, or null for a guest
     */
    public @Nullable String objection(MeetingSpace space, JoinCredentials credentials, @Nullable String user) {
        if (user != null && isOwner(space, user)) {
            return null;
        }
        boolean member = user != null && space.members().contains(user);
        if (!member && !space.admitsNonMembers()) {
            return "the space admits only its owner" + (space.members().isEmpty() ? "" : " and its members");
        }
        if (spaces.isSuspended(space)) {
            return "the user who has created the space is disabled or suspended";
        }
        if (member) {
            return null;
        }
        MeetingSpace entrance = entrance(space, credentials);
        GuestPolicy rules = policy.get();
        if (!credentials.secret().isEmpty()) {
            if (!rules.allowWeblinkAccess()) {
                return "joining by link is turned off (\"space policy\")";
            }
            return entrance.matches(MeetingSpaceField.SECRET, credentials.secret())
                    ? null
                    : "the secret in the link is wrong or has been replaced";
        }
        if (user == null && !rules.admitsByCallId()) {
            return "joining by call ID is turned off (\"space policy\")";
        }
        if (entrance.get(MeetingSpaceField.PASSCODE) == null
                || entrance.matches(MeetingSpaceField.PASSCODE, credentials.passcode())) {
            return null;
        }
        return "the passcode was " + (credentials.passcode().isEmpty() ? "missing" : "wrong");
    }

    /**
     * Returns the key under which a guess at a passcode is counted, or null if these credentials guess none. Every call ID has
     * a key, so that the limit does not reveal which spaces exist. A new passcode has a new key, and so works at once.
     */
    public @Nullable String passcodeTarget(JoinCredentials credentials) {
        if (credentials.passcode().isEmpty()) {
            return null;
        }
        MeetingSpace space = spaces.findByCallId(credentials.id());
        String passcode = space == null
                ? null
                : entrance(space, new JoinCredentials(credentials.id(), "", "")).get(MeetingSpaceField.PASSCODE);
        return Objects.hashCode(passcode) + " " + MeetingSpaceField.CALL_ID.normalize(credentials.id());
    }

    /** Returns whether a link or the user's own rights give access, so that the limits on guessing do not apply. */
    public boolean admitsWithoutGuess(MeetingSpace space, JoinCredentials credentials, @Nullable String user) {
        return (credentials.hasUnguessableSecret()
                        || (user != null
                                && (isOwner(space, user) || space.members().contains(user))))
                && objection(space, credentials, user) == null;
    }

    /** Returns the space with the credentials of the access method that a link or a call ID selects, if it selects one. */
    private static MeetingSpace entrance(MeetingSpace space, JoinCredentials credentials) {
        return space.accessMethods().stream()
                .map(space::through)
                .filter(way -> credentials.secret().isEmpty()
                        ? way.matches(MeetingSpaceField.CALL_ID, credentials.id())
                        : way.matches(MeetingSpaceField.SECRET, credentials.secret()))
                .findFirst()
                .orElse(space);
    }

    /**
     * Returns the {@link AdmissionGrants grant} that the credentials obtain. The caller must have checked them with
     * {@link #objection}. If the policy has changed in between, the result is a grant that no space has.
     */
    public String grant(MeetingSpace space, JoinCredentials credentials, @Nullable String user) {
        AdmissionGrants grants = AdmissionGrants.of(spaces, entrance(space, credentials), policy.get());
        String grant;
        if (user != null && isOwner(space, user)) {
            grant = grants.ofOwner(user);
        } else if (user != null && space.members().contains(user)) {
            grant = grants.member();
        } else if (!credentials.secret().isEmpty()) {
            grant = grants.link();
        } else {
            grant = user == null ? grants.guestByCallId() : grants.userByCallId();
        }
        return Objects.requireNonNullElse(grant, "revoked");
    }

    /**
     * Starts the space's call if necessary, and issues a ticket with which the account can enter it. An account that is
     * admitted twice becomes two participants.
     *
     * @param grant the result of {@link #grant}
     * @param network the guest's network, or the account of a user who has signed in
     */
    public CompletionStage<AdmissionResult> admit(MeetingSpace space, String account, String grant, String network) {
        Applicant applicant = new Applicant(account, RandomIds.hex(random, NICKNAME_BYTES), grant, network);
        return calls.start(space.id())
                .thenApply(call ->
                        issue(space, call, applicant, false, clock.instant().plus(AdmissionTicket.LIFETIME)))
                .exceptionally(CallAdmission::denial);
    }

    /** Records the grant of a new guest account, so that the account ends when the grant is revoked. */
    public CompletionStage<?> recordGuest(String guest, MeetingSpace space, String grant) {
        return new GuestAdmissionStore(cluster.tables()).add(guest, new GuestAdmissionStore.Origin(space.id(), grant));
    }

    /** Returns the log index that this node has applied. */
    public long appliedIndex() {
        return cluster.directory().appliedIndex();
    }

    /**
     * Records the call on a third-party bridge for which a guest account was created, and the request that a handover must repeat.
     *
     * @param askedAtIndex the {@link #appliedIndex} before the bridge got the request
     */
    public CompletionStage<?> recordBridgeGuest(String guest, String call, Element request, long askedAtIndex) {
        String bridge = Jid.of(call).domain();
        CompletionStage<?> recorded = new BridgeGuestStore(cluster).add(guest, call);
        return callBridges.hasHandover(nameOf(bridge)) || callBridges.isPool(nameOf(bridge))
                ? recorded.thenCompose(
                        done -> new AdmissionRequestStore(cluster).add(guest, Jid.of(call), request, askedAtIndex))
                : recorded;
    }

    /** Returns whether a newcomer to the space would have to wait for a moderator. */
    public boolean hasWaitingRoom(MeetingSpace space) {
        LiveCall call = calls.inSpace(space.id());
        return call == null ? space.hasWaitingRoom() : call.hasWaitingRoom(space);
    }

    /**
     * Exchanges a ticket for a new one to the same call, which is valid at the call bridge that now hosts the call. The
     * new ticket expires with the old one, unless the old one is a {@link Kind#RECEIPT}. No ticket is renewed after its
     * grant has been revoked.
     *
     * @param account the bare JID of the authenticated requester
     */
    public CompletionStage<AdmissionResult> renew(String ticket, String account) {
        AdmissionTicket old = verify(ticket);
        if (old == null
                || !old.account().equals(account)
                || (old.kind() != Kind.RECEIPT && old.expires().isBefore(clock.instant()))) {
            return CompletableFuture.completedFuture(new Denied(Reason.CREDENTIALS, "the ticket is not valid"));
        }
        MeetingSpace space = spaces.find(old.space());
        LiveCall call = calls.inSpace(old.space());
        if (space == null || call == null || !call.id().equals(old.call())) {
            return CompletableFuture.completedFuture(new Denied(Reason.ENDED, "the call has ended"));
        }
        String grant = renewedGrant(space, call.seating(), old);
        if (grant == null) {
            return CompletableFuture.completedFuture(
                    new Denied(Reason.CREDENTIALS, "the link, passcode or policy of the admission has changed"));
        }
        Applicant applicant = new Applicant(account, old.nickname(), grant, old.network());
        boolean returning = old.kind() == Kind.RECEIPT || old.kind() == Kind.REENTRY;
        Instant expires = old.kind() == Kind.RECEIPT ? clock.instant().plus(AdmissionTicket.LIFETIME) : old.expires();
        return calls.ensureHosted(call)
                .thenApply(hosted -> issue(space, hosted, applicant, returning, expires))
                .exceptionally(CallAdmission::denial);
    }

    /** Returns the grant of the ticket that replaces {@code old}, or null if the admission has been revoked. */
    private @Nullable String renewedGrant(MeetingSpace space, Seating seating, AdmissionTicket old) {
        AdmissionGrants grants = AdmissionGrants.of(spaces, space, policy.get());
        if (isOwner(space, old.account())) {
            return grants.ofOwner(old.account());
        }
        if (grants.hasLeft(spaces, old.account(), old.grant())) {
            return null;
        }
        boolean valid =
                old.grant().isEmpty() ? grants.admitsNonMembers() : grants.all().contains(old.grant());
        boolean kept = seating.hasSeat(old.nickname())
                && seating.kept().validWith(grants.all()).contains(old.grant());
        return valid || kept ? old.grant() : null;
    }

    private record Applicant(String account, String nickname, String grant, String network) {}

    /** Issues a ticket unless the bridge would certainly refuse it. The bridge, which knows the seats, has the last word. */
    private AdmissionResult issue(
            MeetingSpace space, LiveCall call, Applicant applicant, boolean returning, Instant expires) {
        AvailableCallBridge host = calls.hosts().available(call.bridge());
        CallBridge bridge = host == null ? null : callBridges.find(nameOf(host.domain()));
        if (host == null || bridge == null) {
            return new Denied(Reason.UNAVAILABLE, "the call bridge " + call.bridge() + " has just disconnected");
        }
        String account = applicant.account();
        boolean owner = isOwner(space, account);
        if (!owner && call.removed().contains(account)) {
            return new Denied(Reason.REMOVED, "a moderator has removed " + account + " from the call");
        }
        boolean seated = returning && (call.seating().hasSeat(applicant.nickname()) || call.admitsReturnOf(account));
        if (!owner && call.locked() && !seated) {
            return new Denied(Reason.LOCKED, "the call is locked");
        }
        Kind kind = returning ? Kind.REENTRY : !owner && call.hasWaitingRoom(space) ? Kind.WAITING : Kind.ENTRY;
        if (!owner && kind == Kind.ENTRY && call.members().size() >= host.capacity()) {
            return new Denied(
                    Reason.FULL, "the call is full; " + host.domain() + " hosts " + host.capacity() + " participants");
        }
        AdmissionTicket ticket = new AdmissionTicket(
                kind,
                space.id(),
                call.id(),
                nameOf(host.domain()),
                host.instance(),
                account,
                applicant.nickname(),
                owner,
                expires,
                RandomIds.hex(random, NONCE_BYTES),
                applicant.grant(),
                applicant.network());
        // During a rotation, the bridge's process knows only the secret with which it was started.
        String secret = bridge.secrets().matching(host.fingerprint()).reveal();
        return new Admitted(
                call.jid(), space.displayName(), host.instance(), applicant.nickname(), ticket.sign(secret));
    }

    /** Returns the name of a call bridge that has logged in at this address. */
    private String nameOf(String address) {
        return ComponentAddresses.presumedNameOf(address, callBridges::isComponent);
    }

    /** Returns the ticket if any valid secret of its bridge has signed it. */
    private @Nullable AdmissionTicket verify(String ticket) {
        AdmissionTicket current = AdmissionTicket.verify(ticket, name -> secretOf(name, 0));
        return current != null ? current : AdmissionTicket.verify(ticket, name -> secretOf(name, 1));
    }

    private @Nullable String secretOf(String name, int index) {
        CallBridge bridge = callBridges.find(name);
        List<Secret> valid = bridge == null ? List.of() : bridge.secrets().valid();
        return index < valid.size() ? valid.get(index).reveal() : null;
    }

    private static AdmissionResult denial(Throwable failure) {
        boolean ended = FailureCauses.cause(failure) instanceof MeetingSpaceException refused
                && refused.category() == ErrorCategory.MISSING;
        return new Denied(
                ended ? Reason.ENDED : Reason.UNAVAILABLE, FailureCauses.describe(FailureCauses.cause(failure)));
    }
}
