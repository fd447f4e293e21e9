package org.trestle.bridge.connector;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Backoff;
import org.trestle.bridge.link.ComponentLink;
import org.trestle.bridge.link.ProgramPolicy;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.connector.PingHabit;
import org.trestle.protocol.connector.Readiness;
import org.trestle.protocol.connector.StandbyAnswer;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaReader;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.StartTag;
import org.trestle.protocol.xml.Token;

/**
 * The stream of a local component (XEP-0114). Its handshake succeeds when the connector and a node have accepted the secret.
 * During a rotation, the link proves the secret that the program has used, so the cluster knows which one the program needs.
 *
 * <p>A standby's handshake stays unanswered for as long as another instance is active. When the cluster invites this instance, the
 * stream answers the handshake and pings the program, but keeps its stanzas. The link asks for the lease only when the program has
 * reacted, so a program that has hung, has abandoned its handshake or is still starting displaces nobody.
 *
 * <p>A program may also abandon its handshake while no node answers. The stream then answers it after a few seconds, and keeps its
 * stanzas as in any outage. Even that can be too late, so such a program must react when it gets the lease.
 *
 * <p>A program that keeps timing out on its handshake is answered without an invitation, and stays a standby while it sends only presence.
 *
 * <p>If a standby's header has a version, the stream withholds its own header instead of the handshake, because xmpp.js never recovers from a
 * late handshake. The secret is then checked only at the invitation, and the newest one is presumed until then. In an outage, the handshake is
 * answered after 4 s, because mu-conference stays mute after 5 s.
 */
final class LocalComponentStream extends LocalStream {
    /** A program may drop the pings that arrive while it starts. One that keeps them must not find many. */
    private static final Backoff PING_INTERVAL = new Backoff(Duration.ofSeconds(2), Duration.ofMinutes(1));

    /** The time after a ping in which the socket's queue is not examined, because the ping may not have been flushed. */
    private static final Duration READ_TIME = Duration.ofMillis(50);

    private static final Duration EXAMINATION_INTERVAL = Duration.ofSeconds(1);

    /** No program abandons a handshake that is answered within this time. */
    private static final Duration PROMPT_ANSWER_TIME = Duration.ofSeconds(1);

    /** A longer wait for the cluster's first answer is an outage, and not just the slow start of a connector. mu-conference waits 5 s. */
    private static final Duration OUTAGE_TIME = Duration.ofSeconds(4);

    /** An invitation ends when no node has repeated it for this long. The nodes apply the log at different times. */
    static final Duration INVITATION_TIME = Duration.ofSeconds(2);

    /** The size of the presence that is kept for a standby until its promotion. */
    private static final int MAX_STANDBY_BYTES = 256 << 10;

    private enum Phase {
        OPENING,
        /**
         * A header with a version comes from a library that negotiates like a client, with a timeout for each step. Such a library may
         * abandon its handshake and still answer pings. It resumes after a late header, so its standby waits there instead.
         */
        HEADER_WITHHELD,
        AUTHENTICATED,
        ANSWERED
    }

    /** One invitation of the cluster, or a lease that the program has yet to react to. */
    private static final class Invitation {
        final long sinceNanos;
        long repeatedNanos;
        long pingNanos;
        long examinedNanos;
        int pings;
        boolean isExaminingSocket;
        boolean hasReacted;

        Invitation(long nanos) {
            sinceNanos = nanos;
            examinedNanos = nanos;
        }
    }

    private final LocalComponents components;
    private StanzaReader reader = StanzaReader.ofComponent(null);
    private Phase phase = Phase.OPENING;
    private String namespace = Namespaces.COMPONENT;
    private String streamId = "";
    private @Nullable DomainJid domain;
    private @Nullable ComponentLink link;
    private @Nullable Invitation invitation;

    /** Whether the program has not had to wait for another instance since its handshake. */
    private boolean isFresh;

    private boolean hasLease;
    private boolean isInPool;
    private boolean isAnswerLate;
    private long headerNanos;
    private long handshakeNanos;

    /** How many streams in a row, up to this one, have each replaced an open one. */
    private int replacements;

    /** When a node has first answered the link, or null. */
    private @Nullable Long contactNanos;

    /** Whether reading is no proof that the program works, because it has waited through an outage and nobody knows its habits. */
    private boolean mustReact;

    /** Whether the link has a message or a request that the program has sent without the lease. These must not arrive much later. */
    private boolean hasUrgentStanza;

    LocalComponentStream(LocalComponents components) {
        super(Namespaces.COMPONENT);
        this.components = components;
    }

    @Override
    boolean mayReconnect() {
        return true;
    }

    @Override
    boolean hasTriedLogin() {
        return phase == Phase.AUTHENTICATED || phase == Phase.ANSWERED;
    }

    /** Returns whether this instance is active, or has been invited to become so. */
    boolean isWanted() {
        return hasLease || (invitation != null && !hasElapsed(INVITATION_TIME, invitation.repeatedNanos));
    }

    @Override
    void onHeader(StartTag tag, DomainJid requested) {
        // Like a node, accept a component that uses the client namespace. A client's header has a version.
        boolean hasVersion = tag.attribute("version") != null;
        boolean asClient = tag.defaultNamespace().equals(Namespaces.CLIENT) && !hasVersion;
        if (!asClient && !tag.defaultNamespace().equals(Namespaces.COMPONENT)) {
            end(
                    "invalid-namespace",
                    "this port is for components; clients use port "
                            + components.config().clientPort());
            return;
        }
        DomainJid to = components.config().addressOf(requested);
        domain = to;
        headerNanos = components.nanos();
        namespace = tag.defaultNamespace();
        reader = StanzaReader.ofComponent(tag.lang());
        List<String> secrets = components.config().secretsOf(to);
        if (hasVersion && !secrets.isEmpty() && components.streamOf(to) == null) {
            phase = Phase.HEADER_WITHHELD;
            startLink(to, secrets.get(0));
            withholdStanzas(true);
        } else {
            streamId = sendHeader(namespace, to, false);
        }
    }

    @Override
    void onElement(Token.Child child) {
        if (hasTriedLogin()) {
            forward(reader, child);
        } else if (domain != null
                && phase == Phase.OPENING
                && child.tag().name().equals("handshake")) {
            authenticate(domain, child.element().text().strip().toLowerCase(Locale.ROOT));
        } else {
            end("not-authorized", "send the handshake first");
        }
    }

    private void authenticate(DomainJid component, String digest) {
        List<String> secrets = components.config().secretsOf(component);
        String secret = secrets.stream()
                .filter(each -> MessageDigest.isEqual(
                        digest.getBytes(UTF_8),
                        ConnectorProtocol.handshake(streamId, each).getBytes(UTF_8)))
                .findFirst()
                .orElse(null);
        if (secrets.isEmpty()) {
            end(
                    "host-unknown",
                    "the connector has no secret for " + component
                            + "; name the call bridge in \"trestle connector init\"");
        } else if (secret == null) {
            end(
                    "not-authorized",
                    "the secret of " + component + " differs from the one in the connector's configuration");
        } else {
            phase = Phase.AUTHENTICATED;
            isFresh = true;
            handshakeNanos = components.nanos();
            raiseLimits();
            if (link == null) {
                startLink(component, secret);
                components.timers().after(OUTAGE_TIME, this::answerInOutage);
            } else {
                link.useSecret(secret);
                cancelLoginTimeout();
                answerHandshake();
                withholdStanzas(false);
                link.repeatHandshakes();
            }
        }
    }

    /** Returns whether the configuration still has the secret that this stream uses. */
    boolean hasValidSecret() {
        return link == null
                || components.config().secretsOf(Objects.requireNonNull(domain)).stream()
                        .anyMatch(link::usesSecret);
    }

    private void startLink(DomainJid component, String secret) {
        LocalComponentStream replaced = components.streamOf(component);
        replacements = replaced == null ? 0 : replaced.replacements + 1;
        components.register(component, this);
        link = components.newLink(component, secret, this);
        start(link);
    }

    /** Continues the negotiation at the step at which the program waits. */
    private void continueNegotiation() {
        if (phase == Phase.HEADER_WITHHELD) {
            phase = Phase.OPENING;
            streamId = sendHeader(namespace, domain, false);
            startLoginTimeout();
        } else if (phase == Phase.AUTHENTICATED) {
            answerHandshake();
        }
    }

    private void answerHandshake() {
        isAnswerLate = hasElapsed(PROMPT_ANSWER_TIME, handshakeNanos);
        phase = Phase.ANSWERED;
        write("<handshake/>");
        startMonitor(Objects.requireNonNull(domain), policy());
    }

    private void answerInOutage() {
        if (contactNanos == null && !hasEnded()) {
            mustReact = !policy().hasIgnoredPings();
            continueNegotiation();
        }
    }

    private void onContact() {
        if (contactNanos == null) {
            contactNanos = components.nanos();

        } else if (invitation == null && hasElapsed(policy().startTimeout().multipliedBy(3), contactNanos)) {
            mustReact = false; // The active instance has had time to start twice, and to show its habit.
        }
    }

    private boolean expectsReaction() {
        return mustReact || policy().expectsPingAnswers();
    }

    @Override
    @Nullable
    ProgramLauncher launcher() {
        return hasLease ? components.launcherOf(Objects.requireNonNull(domain)) : null;
    }

    @Override
    public void inPool(PingHabit pings) {
        isInPool = true;
        if (pings != PingHabit.IGNORES) {
            policy().expect(pings);
        }
    }

    @Override
    public void connected() {
        if (hasLease) {
            return;
        }
        hasLease = true;
        onContact();
        continueNegotiation();
        if (isInPool && phase == Phase.ANSWERED) {
            checkProgramAtOnce();
        }
        if (mustReact) {
            requireReaction();
        }
        if (isAnswerLate && expectsReaction()) {
            invitation = invitation == null ? new Invitation(components.nanos()) : invitation;
            awaitReaction(invitation);
        }
    }

    /** Continues the check after the nodes have stopped repeating their invitation. The monitor sends the pings. */
    private void awaitReaction(Invitation current) {
        if (!hasEnded() && !current.hasReacted) {
            components.timers().after(EXAMINATION_INTERVAL, () -> awaitReaction(current));
            if (hasElapsed(startTimeout(), current.sinceNanos)) {
                examineSocket(current);
            }
        }
    }

    /** A single replacement may be a restart. A stream that lasts has no rival any more. */
    @Override
    public boolean isContested() {
        return replacements > 1 && !hasElapsed(OUTAGE_TIME, headerNanos);
    }

    @Override
    public Readiness readiness() {
        if (!hasTriedLogin()) {
            return Readiness.WAITING;
        }
        boolean hasReacted = invitation != null && invitation.hasReacted;
        if (hasReacted && !hasEnded() && channel().isActive()) {
            return Readiness.RESPONSIVE;
        }
        return isFresh || hasReacted ? Readiness.CONNECTED : Readiness.WAITING;
    }

    @Override
    public void standby(StandbyAnswer answer) {
        policy().expect(answer.pings());
        onContact();
        if (answer.isInvited()) {
            invitation = invitation == null ? new Invitation(components.nanos()) : invitation;
            invitation.repeatedNanos = components.nanos();
            onInvited(invitation);
        } else if (!isWanted()) {
            keepWaiting();
        }
    }

    private void keepWaiting() {
        invitation = null;
        isFresh = false;
        ComponentLink waiting = Objects.requireNonNull(link);
        if (hasEnded()) {
            waiting.close();
        } else if (phase == Phase.ANSWERED && (hasUrgentStanza || waiting.backlogBytes() > MAX_STANDBY_BYTES)) {
            policy().onTalkedAsStandby();
            dismiss(
                    "another instance is active, so this one's stanzas were not delivered; connect again as its standby");
        } else if (policy().needsEarlyAnswer()) {
            continueNegotiation();
        }
    }

    @Override
    void onProgramLeft() {
        if (link != null && link.wasStandby() && phase != Phase.ANSWERED) {
            policy().onAbandonedWait(Duration.ofNanos(components.nanos() - headerNanos));
        }
    }

    private void onInvited(Invitation current) {
        if (hasEnded() || current.hasReacted) {
            return;
        }
        continueNegotiation();
        if (phase != Phase.ANSWERED) {
            return;
        }
        if (current.pings == 0 || hasElapsed(PING_INTERVAL.pause(current.pings - 1), current.pingNanos)) {
            current.pings++;
            current.pingNanos = components.nanos();
            pingProgram();
        } else if (hasElapsed(READ_TIME, current.pingNanos)
                && (!expectsReaction() || hasElapsed(startTimeout(), current.sinceNanos))) {
            examineSocket(current);
        }
    }

    private Duration startTimeout() {
        return isFresh ? policy().startTimeout() : policy().startTimeoutAfterWait();
    }

    @Override
    public void examineSocket(Consumer<Boolean> hasUnreadInput) {
        components
                .hasUnreadInput(channel())
                .whenCompleteAsync(
                        (isUnread, failure) -> hasUnreadInput.accept(Boolean.TRUE.equals(isUnread)),
                        channel().eventLoop());
    }

    private void examineSocket(Invitation current) {
        // Reading the kernel's tables is expensive on a host with many sockets.
        if (!current.isExaminingSocket
                && (current.pings == 1 || hasElapsed(EXAMINATION_INTERVAL, current.examinedNanos))) {
            current.isExaminingSocket = true;
            current.examinedNanos = components.nanos();
            components
                    .hasUnreadInput(channel())
                    .whenCompleteAsync(
                            (isUnread, failure) -> {
                                current.isExaminingSocket = false;
                                if (Boolean.FALSE.equals(isUnread) && invitation == current && !current.hasReacted) {
                                    onPingsRead();
                                }
                            },
                            channel().eventLoop());
        }
    }

    /**
     * A program that ignores pings shows that it works by reading them. One that should answer them may have abandoned its handshake, and
     * needs a new stream. A program that does not read is left alone, because it would not notice the end of its stream.
     */
    private void onPingsRead() {
        if (!expectsReaction()) {
            onReaction();
        } else if (hasLease) {
            end(
                    "connection-timeout",
                    "the program has had to wait for the cluster, and has not reacted within "
                            + startTimeout().toSeconds()
                            + " s since; connect again, or raise trestle.connector.program.start-timeout");
        } else if (!hasEnded()) {
            Duration timeout = startTimeout();
            if (timeout.equals(policy().startTimeout())) {
                policy().onFailedStart();
            }
            dismiss("this instance is needed, but its program has not reacted within " + timeout.toSeconds()
                    + " s; connect again, or raise trestle.connector.program.start-timeout");
        }
    }

    @Override
    boolean onStanza(Stanza stanza, boolean isPingAnswer) {
        if (phase == Phase.ANSWERED) {
            // The program has not abandoned its handshake.
            mustReact = false;
            isAnswerLate = false;
        }
        onReaction();
        if (hasLease || phase != Phase.ANSWERED) {
            return true;
        }
        if (stanza instanceof Iq iq
                && iq.type() == Iq.Type.GET
                && (iq.to() == null
                        || iq.to().equals(Objects.requireNonNull(link).server()))
                && iq.child("ping", "urn:xmpp:ping") != null) {
            write(iq.result()); // The program checks its connection, which is intact.
            return false;
        }
        hasUrgentStanza |= !isPingAnswer && !(stanza instanceof Presence);
        return true;
    }

    private void onReaction() {
        if (invitation != null && !invitation.hasReacted && phase == Phase.ANSWERED) {
            invitation.hasReacted = true;
            Objects.requireNonNull(link).repeatHandshakes();
        }
    }

    /** Ends the stream of a standby, and returns its stanzas. */
    private void dismiss(String reason) {
        Objects.requireNonNull(link).close();
        end("connection-timeout", reason);
    }

    private ProgramPolicy policy() {
        return components.policyOf(Objects.requireNonNull(domain));
    }

    private boolean hasElapsed(Duration time, long sinceNanos) {
        return components.nanos() - sinceNanos >= time.toNanos();
    }
}
