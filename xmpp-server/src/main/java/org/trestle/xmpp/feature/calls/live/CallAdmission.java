package org.trestle.xmpp.feature.calls.live;

import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.ErrorCategory;
import org.trestle.auth.callbridge.CallBridge;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.FailureCauses;
import org.trestle.xmpp.feature.calls.live.AdmissionResult.Admitted;
import org.trestle.xmpp.feature.calls.live.AdmissionResult.Denied;
import org.trestle.xmpp.feature.calls.live.AdmissionResult.Reason;
import org.trestle.xmpp.feature.calls.live.AdmissionTicket.Kind;
import org.trestle.xmpp.feature.calls.space.GuestPolicy;
import org.trestle.xmpp.feature.calls.space.GuestPolicyStore;
import org.trestle.xmpp.feature.calls.space.MeetingSpace;
import org.trestle.xmpp.feature.calls.space.MeetingSpaceException;
import org.trestle.xmpp.feature.calls.space.MeetingSpaceField;
import org.trestle.xmpp.feature.calls.space.MeetingSpaceStore;
import org.trestle.xmpp.feature.calls.space.RandomIds;

/**
 * Decides who may join a space (a permanent call address), starts the space's call, and issues the signed ticket that
 * the participant presents to the call bridge. Callers must apply the rate limits. The returned stages never fail; a
 * failure is returned as a denial. Stateless and thread-safe.
 */
public final class CallAdmission {
    private static final int NONCE_BYTES = 12;
    private static final int NICKNAME_BYTES = 8;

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
        @Override
        public String toString() {
            return "JoinCredentials[" + id + "]";
        }
    }

    public CallAdmission(Cluster cluster, CallBridges callBridges, InstantSource clock, SecureRandom random) {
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
        if (user != null && space.isOwnedBy(user)) {
            return null;
        }
        if (!space.admitsNonMembers()) {
            return "the space admits only its owner";
        }
        GuestPolicy rules = policy.get();
        if (!credentials.secret().isEmpty()) {
            if (!rules.allowWeblinkAccess()) {
                return "joining by link is turned off (\"space policy\")";
            }
            return space.matches(MeetingSpaceField.SECRET, credentials.secret())
                    ? null
                    : "the secret in the link is wrong or has been replaced";
        }
        if (user == null && !(rules.allowsIdEntry() && rules.resolveCoSpaceCallIds())) {
            return "joining by call ID is turned off (\"space policy\")";
        }
        if (space.get(MeetingSpaceField.PASSCODE) == null
                || space.matches(MeetingSpaceField.PASSCODE, credentials.passcode())) {
            return null;
        }
        return "the passcode was " + (credentials.passcode().isEmpty() ? "missing" : "wrong");
    }

    /**
     * Starts the space's call if necessary, and issues a ticket with which the account can enter it. The caller must
     * have checked the credentials with {@link #objection}. An account that is admitted twice becomes two participants.
     */
    public CompletionStage<AdmissionResult> admit(MeetingSpace space, String account) {
        String nickname = RandomIds.hex(random, NICKNAME_BYTES);
        return calls.start(space.id())
                .thenApply(call -> issue(space, call, account, nickname, Kind.ENTRY))
                .exceptionally(CallAdmission::denial);
    }

    /**
     * Exchanges an admission ticket for a new ticket to the same call. The new ticket is valid at the call bridge that
     * now hosts the call. An expired ticket is refused, unless it is a {@link Kind#RECEIPT}, which proves that the
     * participant has entered the call before.
     *
     * @param account the bare JID of the authenticated requester
     */
    public CompletionStage<AdmissionResult> renew(String ticket, String account) {
        AdmissionTicket old = AdmissionTicket.verify(ticket, this::secretOf);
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
        Kind kind = old.kind() == Kind.ENTRY ? Kind.ENTRY : Kind.REENTRY;
        return calls.ensureHosted(call)
                .thenApply(hosted -> issue(space, hosted, account, old.nickname(), kind))
                .exceptionally(CallAdmission::denial);
    }

    private AdmissionResult issue(MeetingSpace space, LiveCall call, String account, String nickname, Kind kind) {
        AvailableCallBridge host = calls.hosts().available(call.bridge());
        String secret = host == null ? null : secretOf(host.name());
        if (host == null || secret == null) {
            return new Denied(Reason.UNAVAILABLE, "the call bridge " + call.bridge() + " has just disconnected");
        }
        boolean owner = space.isOwnedBy(account);
        if (!owner && call.removed().contains(account)) {
            return new Denied(Reason.REMOVED, "the owner has removed " + account + " from the call");
        }
        if (!owner && (kind == Kind.ENTRY ? call.locked() : !call.admitsReturnOf(account))) {
            return new Denied(Reason.LOCKED, "the call is locked");
        }
        if (kind == Kind.ENTRY && call.members().size() >= host.capacity()) {
            return new Denied(
                    Reason.FULL, "the call is full; " + host.domain() + " hosts " + host.capacity() + " participants");
        }
        AdmissionTicket ticket = new AdmissionTicket(
                kind,
                space.id(),
                call.id(),
                host.name(),
                host.instance(),
                account,
                nickname,
                owner,
                clock.instant().plus(AdmissionTicket.LIFETIME),
                RandomIds.hex(random, NONCE_BYTES));
        return new Admitted(call.jid(), space.displayName(), host.instance(), nickname, ticket.sign(secret));
    }

    private @Nullable String secretOf(String name) {
        CallBridge bridge = callBridges.find(name);
        return bridge == null ? null : bridge.secret().reveal();
    }

    private static AdmissionResult denial(Throwable failure) {
        boolean ended = FailureCauses.cause(failure) instanceof MeetingSpaceException refused
                && refused.category() == ErrorCategory.MISSING;
        return new Denied(
                ended ? Reason.ENDED : Reason.UNAVAILABLE, FailureCauses.describe(FailureCauses.cause(failure)));
    }
}
