package org.trestle.operations.xmpp;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.trestle.admin.certificates.NodeCertificates;
import org.trestle.admin.certificates.TlsIdentityArgumentLoader;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Membership;
import org.trestle.runtime.console.CheckResult;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.ServiceState;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.shell.ConsoleException;

/** Provides the console commands, health checks and life cycle of this node's XMPP server. */
public final class XmppSubsystem implements Subsystem {
    private final XmppAdminOperations xmpp;
    private final XmppCommands commands;

    public XmppSubsystem(
            Cluster cluster,
            Membership membership,
            CallBridges callBridges,
            ClusterWideSettingsStore settings,
            TlsIdentityArgumentLoader identities,
            XmppAdminOperations xmpp) {
        this.xmpp = xmpp;
        this.commands = new XmppCommands(cluster, membership, callBridges, settings, identities, xmpp);
    }

    @Override
    public String name() {
        return "xmpp";
    }

    @Override
    public List<ServiceState> services() {
        if (!xmpp.enabled()) {
            return List.of();
        }
        return List.of(
                new ServiceState(
                        "XMPP", xmpp.status().running() ? null : xmpp.status().statusText()),
                ServiceState.of("XMPP certificate", xmpp.certificateProblems()));
    }

    @Override
    public List<ConsoleCommand<?>> commands() {
        return commands.verbs();
    }

    public static List<CommandDefinition<?, ?>> definitions() {
        return List.copyOf(XmppCommands.definitions());
    }

    private List<CheckResult> checks() {
        return xmpp.enabled() ? commands.checks() : List.of();
    }

    @Override
    public List<DiagnosticFinding> findings() {
        Set<HealthCheckCategory> all = Set.of(HealthCheckCategory.LOGINS, HealthCheckCategory.BRIDGES);
        if (!xmpp.enabled()) {
            return List.of(
                    new DiagnosticFinding(Layer.SERVICE, all, "XMPP is disabled on this node", "run \"xmpp enable\""));
        }
        List<DiagnosticFinding> found = new ArrayList<>();
        for (CheckResult check : checks()) {
            if (!check.success()) {
                String[] parts = check.description().split(": (?=run )", 2);
                found.add(new DiagnosticFinding(Layer.SERVICE, all, parts[0], parts.length == 1 ? "" : parts[1]));
            }
        }
        String host = xmpp.drainedTo();
        if (host != null) {
            found.add(new DiagnosticFinding(
                    Layer.SERVICE,
                    Set.of(),
                    "this node accepts no clients: it redirects them to " + host,
                    "run \"xmpp drain off\" to accept clients again"));
        }
        xmpp.certificateProblems()
                .forEach(objection ->
                        found.add(new DiagnosticFinding(Layer.CERTIFICATE, all, objection, NodeCertificates.REMEDY)));
        return found;
    }

    @Override
    public void start() throws ConsoleException {
        xmpp.start();
    }

    @Override
    public void close() throws ConsoleException {
        xmpp.close();
    }
}
