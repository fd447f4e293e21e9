package org.trestle.bridge.connector;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.bridge.link.ComponentLink;
import org.trestle.bridge.link.FailoverLink;
import org.trestle.bridge.link.StreamFailure;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.connector.Readiness;
import org.trestle.protocol.connector.StandbyAnswer;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.stanza.Stanza;

/**
 * Runs the operator's commands for a component whose program cannot wait as a standby. While the program has no stream, the launcher's
 * own link stands in for it, and never takes the lease. The program should run exactly while this instance is active or invited.
 * Confined to the event loop.
 *
 * <p>The command {@code demote} runs when the instance has been neither active nor invited for 5 s, or when the
 * connector stops. Both commands run if a needed program does not connect within the start timeout, or within 5 s after
 * its stream has ended.
 */
final class ProgramLauncher implements FailoverLink.Listener {
    private static final Logger log = LoggerFactory.getLogger(ProgramLauncher.class);
    private static final Duration TICK = Duration.ofMillis(250);

    /** How long the program may run without being needed. This covers the change from one link to the other, and a node's failure. */
    private static final Duration DEMOTION_DELAY = Duration.ofSeconds(5);

    /** How long a program whose stream has ended may take to connect again by itself. A standby can take over meanwhile. */
    private static final Duration RESTART_DELAY = Duration.ofSeconds(5);

    /** How long a command delays the next one. It is not stopped, because it may be the program itself. */
    private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(30);

    private static final Duration RECONNECT_DELAY = Duration.ofSeconds(10);

    private enum State {
        /** The program may have been left running by an earlier process of the connector. */
        UNKNOWN,
        DEMOTED,
        PROMOTED,
        /** The program has had a stream since its promotion. */
        CONNECTED
    }

    private final LocalComponents components;
    private final DomainJid domain;
    private State state = State.UNKNOWN;
    private @Nullable ComponentLink link;
    private @Nullable Long invitedNanos;
    private CompletionStage<?> lastCommand = CompletableFuture.completedFuture(null);
    private long neededNanos;
    private long restartNanos;
    private long reconnectNanos;
    private boolean isClosed;

    private ProgramLauncher(LocalComponents components, DomainJid domain) {
        this.components = components;
        this.domain = domain;
        neededNanos = components.nanos();
        reconnectNanos = neededNanos;
    }

    static ProgramLauncher start(LocalComponents components, DomainJid domain) {
        ProgramLauncher launcher = new ProgramLauncher(components, domain);
        launcher.tick();
        return launcher;
    }

    Optional<FailoverLink.Status> linkStatus() {
        return Optional.ofNullable(link).map(FailoverLink::status);
    }

    private void tick() {
        if (isClosed) {
            return;
        }
        components.timers().after(TICK, this::tick);
        long now = components.nanos();
        LocalComponentStream stream = components.streamOf(domain);
        boolean isInvited = invitedNanos != null && now - invitedNanos < LocalComponentStream.INVITATION_TIME.toNanos();
        if (stream == null) {
            standIn(now);
        } else {
            closeLink();
        }
        if (stream != null && stream.isWanted()) {
            state = State.CONNECTED;
            neededNanos = now;
            restartNanos = now + RESTART_DELAY.toNanos();
        } else if (isInvited) {
            neededNanos = now;
            promoteIfDue(now);
        } else if (now - neededNanos >= DEMOTION_DELAY.toNanos()) {
            demote();
        }
    }

    private void standIn(long now) {
        List<String> secrets = components.config().secretsOf(domain);
        if (secrets.isEmpty()) {
            return;
        }
        if (link != null) {
            link.useSecret(secrets.get(0));
        } else if (now - reconnectNanos >= 0) {
            link = components.newLink(domain, secrets.get(0), this);
            link.start();
        }
    }

    private void promoteIfDue(long now) {
        if (state == State.PROMOTED || state == State.CONNECTED) {
            if (now - restartNanos < 0) {
                return;
            }
            log.warn("the program of {} is needed, but is not connected; restarting it", domain);
            if (state == State.PROMOTED) {
                components.policyOf(domain).onFailedStart();
            }
            demote();
        }
        state = State.PROMOTED;
        restartNanos = now + components.policyOf(domain).startTimeout().toNanos();
        log.info("promoting the program of {}", domain);
        run(components.config().program().promote());
    }

    private void demote() {
        if (state != State.DEMOTED) {
            state = State.DEMOTED;
            log.info("demoting the program of {}", domain);
            run(components.config().program().demote());
        }
    }

    /** Demotes the program at once. The action runs when the command has ended, or has taken too long. */
    void demoteForSuccessor(Runnable release) {
        invitedNanos = null;
        demote();
        CompletableFuture<Void> stopped = new CompletableFuture<>();
        stopped.thenRun(() -> components.timers().after(Duration.ZERO, release));
        lastCommand.thenRun(() -> stopped.complete(null));
        components.timers().after(ConnectorProtocol.STOP_TIMEOUT, () -> {
            if (stopped.complete(null)) {
                log.warn(
                        "the demote command of {} has not ended within {} s, so the next instance takes over while this program may still run; let the command kill it sooner",
                        domain,
                        ConnectorProtocol.STOP_TIMEOUT.toSeconds());
            }
        });
    }

    /** Runs the commands in order, so that a slow demotion cannot stop the program of the next promotion. */
    private void run(List<String> command) {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        lastCommand.thenRun(() -> components.timers().after(Duration.ZERO, () -> {
            components.run(command, domain).thenRun(() -> ended.complete(null));
            components.timers().after(COMMAND_TIMEOUT, () -> ended.complete(null));
        }));
        lastCommand = ended;
    }

    @Override
    public Readiness readiness() {
        return Readiness.WAITING;
    }

    @Override
    public void standby(StandbyAnswer answer) {
        if (answer.isInvited()) {
            invitedNanos = components.nanos();
        }
    }

    @Override
    public void received(Stanza stanza) {}

    @Override
    public void failed(StreamFailure failure) {
        link = null;
        reconnectNanos = components.nanos() + RECONNECT_DELAY.toNanos();
    }

    private void closeLink() {
        if (link != null) {
            link.close();
            link = null;
        }
    }

    /** Stops controlling the program, and leaves it as it is. */
    void close() {
        isClosed = true;
        closeLink();
    }

    /** Demotes the program after the end of its input, and returns a stage that completes with the command. */
    CompletionStage<?> closeAndDemote(CompletionStage<?> inputEnded) {
        close();
        return inputEnded.thenCompose(ended -> {
            demote();
            return lastCommand;
        });
    }
}
