package org.trestle.node.xmpp;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Subscription;
import org.trestle.node.pki.NodeKeys;
import org.trestle.node.pki.PkiException;
import org.trestle.node.settings.NodeChanges;
import org.trestle.node.settings.NodeState;
import org.trestle.node.settings.SharedSettings;
import org.trestle.node.shell.ConsoleException;
import org.trestle.xmpp.server.Elsewhere;
import org.trestle.xmpp.server.Remaining;

/** Applies setting changes to this node's XMPP server: enabling, disabling, listen addresses and certificates. */
public final class XmppSwitch implements XmppControl {
    private static final Logger log = LoggerFactory.getLogger(XmppSwitch.class);

    private final Parts parts;
    private @Nullable Subscription shared;
    private @Nullable Subscription serving;

    /** The dependencies. */
    public record Parts(
            XmppConfig config,
            Cluster cluster,
            SharedSettings settings,
            NodeKeys keys,
            XmppService service,
            NodeChanges changes) {}

    public XmppSwitch(Parts parts) {
        this.parts = parts;
    }

    @Override
    public void begin() throws ConsoleException {
        if (state().enabled()) {
            parts.service().start(state());
        }
        shared = parts.settings().watch(() -> parts.changes().later(this::reloadKeys));
        // The READY line is queued behind this, so the ports are open when it appears.
        serving = parts.cluster().onServing(serves -> parts.changes().later(this::awaitPorts));
    }

    private void awaitPorts() {
        try {
            parts.service().awaitPorts();
        } catch (ConsoleException failed) {
            log.debug("a port stays closed; the server retries and raises an alarm: {}", failed.getMessage());
        }
    }

    private void reloadKeys() {
        parts.keys().renew(state());
    }

    /**
     * Reloads the certificates of all services, in case they have been renewed. Must be called on the thread of
     * {@link NodeChanges}.
     */
    public void renew() {
        NodeState.Certificate newer = parts.keys().follow(state());
        parts.changes().unattended("certificate-renewal", () -> {
            if (newer != null) {
                parts.changes().keep(state().withCertificate(newer), () -> {});
            }
        });
        reloadKeys();
    }

    @Override
    public NodeState state() {
        return parts.changes().now();
    }

    @Override
    public void change(NodeState after) throws ConsoleException {
        parts.changes().inTurn(() -> {
            NodeState before = state();
            if (!after.equals(before)) {
                prepare(after);
                parts.changes().keep(after, () -> serve(before, after));
            } else if (after.enabled()) {
                parts.service().start(after);
            }
        });
    }

    private void prepare(NodeState after) throws ConsoleException {
        try {
            if (!Objects.equals(after.certificate(), state().certificate())) {
                parts.keys().load(after);
            }
        } catch (PkiException unusable) {
            throw new ConsoleException(unusable.getMessage() + "; nothing was changed", unusable);
        }
        parts.service().listening(after);
    }

    private void serve(NodeState before, NodeState after) throws ConsoleException {
        try {
            if (!after.enabled() || !after.listen().equals(before.listen())) {
                parts.service().stop();
            }
            if (after.enabled()) {
                parts.service().start(after);
            }
        } catch (ConsoleException refused) {
            if (before.enabled()) {
                parts.service().start(before);
            }
            throw refused;
        }
    }

    @Override
    public void restart() throws ConsoleException {
        parts.changes().inTurn(() -> {
            parts.service().stop();
            reloadKeys();
            parts.service().start(state());
        });
    }

    @Override
    public void drain(@Nullable String host) throws ConsoleException {
        parts.changes().inTurn(() -> {
            parts.service().sendElsewhere(host);
            log.info(host == null ? "accepting clients again" : "redirecting clients to {}", host);
        });
    }

    @Override
    public @Nullable String drainedTo() {
        return parts.service().sentTo();
    }

    @Override
    public void leave(@Nullable Elsewhere elsewhere) throws ConsoleException {
        parts.changes().inTurn(() -> {
            parts.service().leave(elsewhere);
            awaitPorts();
        });
    }

    @Override
    public Remaining remaining() {
        return parts.service().remaining();
    }

    @Override
    public int maxSessions() {
        return parts.config().limits().sessionsPerUser();
    }

    @Override
    public List<String> objections() {
        return parts.keys().objections();
    }

    @Override
    public Serving serving() {
        return parts.service().serving(state(), parts.keys().own(), parts.settings(), parts.cluster()::serving);
    }

    @Override
    public void close() throws ConsoleException {
        if (shared != null) {
            shared.close();
        }
        if (serving != null) {
            serving.close();
        }
        parts.service().stop(true);
    }
}
