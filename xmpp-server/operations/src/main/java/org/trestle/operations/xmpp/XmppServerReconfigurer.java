package org.trestle.operations.xmpp;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.admin.certificates.NodeCertificates;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.runtime.network.HostNetwork;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.ports.ListenAddresses;
import org.trestle.runtime.settings.LocalNodeSettings;
import org.trestle.runtime.settings.LocalNodeSettingsManager;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.server.DrainProgress;
import org.trestle.server.RedirectTargets;

/** Applies setting changes to this node's XMPP server: enabling, disabling, listen addresses and certificates. */
public final class XmppServerReconfigurer implements XmppAdminOperations {
    private static final Logger log = LoggerFactory.getLogger(XmppServerReconfigurer.class);

    private final Dependencies dependencies;
    private @Nullable ListenerRegistration settingsSubscription;
    private @Nullable ListenerRegistration serving;
    private volatile HostNetwork latestNetwork = HostNetwork.EMPTY;

    /** The dependencies of the controller. */
    public record Dependencies(
            XmppConfig config,
            Cluster cluster,
            ClusterWideSettingsStore settings,
            NodeCertificates keys,
            XmppService service,
            LocalNodeSettingsManager changes) {}

    public XmppServerReconfigurer(Dependencies dependencies) {
        this.dependencies = dependencies;
    }

    @Override
    public void start() throws ConsoleException {
        if (state().enabled()) {
            dependencies.service().start(state());
        }
        settingsSubscription =
                dependencies.settings().watch(() -> dependencies.changes().submit(this::reloadKeys));
        // Delay the READY log line until the XMPP ports are open. When the node starts serving, this listener queues a
        // task that waits for the ports, and the log line is queued behind that task.
        serving = dependencies
                .cluster()
                .onServing(serves -> dependencies.changes().submit(this::awaitPorts));
    }

    private void awaitPorts() {
        try {
            dependencies.service().awaitPorts();
        } catch (ConsoleException failed) {
            log.debug("cannot open an XMPP port; will raise an alarm and retry: {}", failed.getMessage());
        }
    }

    /** Restarts XMPP if an interface of "xmpp listen" has got an address on which XMPP does not listen. Thread-safe. */
    public void followAddresses(HostNetwork network) {
        if (!network.equals(latestNetwork)) {
            latestNetwork = network;
            if (!state().listen().isEmpty()) {
                dependencies.changes().submit(() -> listenAgain(network));
            }
        }
    }

    private void listenAgain(HostNetwork network) {
        try {
            if (dependencies.service().missesAnAddress(network)) {
                dependencies.service().checkNewPorts(state());
                log.info("restarting XMPP, because one of {} has a new address", state().listen());
                dependencies.service().stop();
                dependencies.service().start(state());
            }
        } catch (ConsoleException refused) {
            log.error("XMPP cannot listen on a new address: {}; then run \"xmpp restart\"", refused.getMessage());
        }
    }

    private void reloadKeys() {
        dependencies.keys().renew(state());
    }

    /**
     * Reloads the certificates of all services, in case they have been renewed. Must be called on the thread of
     * {@link LocalNodeSettingsManager}.
     */
    public void renew() {
        LocalNodeSettings.Certificate newer = dependencies.keys().installRenewed(state());
        dependencies.changes().runMonitored("certificate-renewal", () -> {
            if (newer != null) {
                dependencies.changes().saveAndApply(state().withCertificate(newer), () -> {});
            }
        });
        reloadKeys();
    }

    @Override
    public LocalNodeSettings state() {
        return dependencies.changes().current();
    }

    @Override
    public void change(LocalNodeSettings wanted) throws ConsoleException {
        LocalNodeSettings after = wanted.withInterfaceNames();
        dependencies.changes().runAndWait(() -> {
            LocalNodeSettings before = state();
            if (!after.equals(before)) {
                prepare(after);
                dependencies.changes().saveAndApply(after, () -> applyState(before, after));
            } else if (after.enabled()) {
                dependencies.service().start(after);
            }
        });
    }

    private void prepare(LocalNodeSettings after) throws ConsoleException {
        try {
            if (!Objects.equals(after.certificate(), state().certificate())) {
                dependencies.keys().load(after);
            }
        } catch (PkiException unusable) {
            throw new ConsoleException(unusable.getMessage() + "; nothing was changed", unusable);
        }
        if (!after.listen().equals(state().listen())) {
            ListenAddresses.of(after.listen());
        }
        dependencies.service().listening(after);
    }

    private void applyState(LocalNodeSettings before, LocalNodeSettings after) throws ConsoleException {
        try {
            if (!after.enabled() || !after.listen().equals(before.listen())) {
                dependencies.service().stop();
            }
            if (after.enabled()) {
                dependencies.service().start(after);
            }
        } catch (ConsoleException refused) {
            if (before.enabled()) {
                dependencies.service().start(before);
            }
            throw refused;
        }
    }

    @Override
    public void restart() throws ConsoleException {
        dependencies.changes().runAndWait(() -> {
            dependencies.service().stop();
            reloadKeys();
            dependencies.service().start(state());
        });
    }

    @Override
    public void drain(@Nullable String host) throws ConsoleException {
        dependencies.changes().runAndWait(() -> {
            dependencies.service().redirectClients(host);
            log.info(host == null ? "accepting clients again" : "redirecting clients to {}", host);
        });
    }

    @Override
    public @Nullable String drainedTo() {
        return dependencies.service().redirectedTo();
    }

    @Override
    public void evacuate(@Nullable RedirectTargets elsewhere) throws ConsoleException {
        dependencies.changes().runAndWait(() -> {
            dependencies.service().evacuate(elsewhere);
            awaitPorts();
        });
    }

    @Override
    public DrainProgress remaining() {
        return dependencies.service().remaining();
    }

    @Override
    public int maxSessions() {
        return dependencies.config().limits().sessionsPerUser();
    }

    @Override
    public List<String> certificateProblems() {
        return dependencies.keys().objections();
    }

    @Override
    public boolean isDraining() {
        return dependencies.service().isDraining();
    }

    @Override
    public boolean acceptsClients() {
        return dependencies.service().acceptsClients();
    }

    @Override
    public ServiceStatus status() {
        return dependencies
                .service()
                .status(state(), dependencies.keys().own(), dependencies.settings(), dependencies.cluster()::serving);
    }

    @Override
    public void close() throws ConsoleException {
        if (settingsSubscription != null) {
            settingsSubscription.close();
        }
        if (serving != null) {
            serving.close();
        }
        dependencies.service().stop(true);
    }
}
