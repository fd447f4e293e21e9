package org.trestle.node.xmpp;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Membership;
import org.trestle.node.console.Capability;
import org.trestle.node.console.CheckResult;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.ConsoleCommand;
import org.trestle.node.console.DiagnosedFunction;
import org.trestle.node.console.Finding;
import org.trestle.node.console.Finding.Layer;
import org.trestle.node.pki.IdentityLoader;
import org.trestle.node.pki.NodeCertificates;
import org.trestle.node.settings.SharedSettings;
import org.trestle.node.shell.ConsoleException;

/** Provides the console commands, health checks and life cycle of this node's XMPP server. */
public final class XmppCapability implements Capability {
    private final XmppControl xmpp;
    private final XmppCommands commands;

    public XmppCapability(
            Cluster cluster,
            Membership membership,
            CallBridges callBridges,
            SharedSettings settings,
            IdentityLoader identities,
            XmppControl xmpp) {
        this.xmpp = xmpp;
        this.commands = new XmppCommands(cluster, membership, callBridges, settings, identities, xmpp);
    }

    @Override
    public String name() {
        return "xmpp";
    }

    @Override
    public List<ConsoleCommand<?>> commands() {
        return commands.verbs();
    }

    public static List<CommandDefinition<?, ?>> definitions() {
        return List.copyOf(XmppCommands.definitions());
    }

    @Override
    public List<CheckResult> checks() {
        return xmpp.enabled() ? commands.checks() : List.of();
    }

    @Override
    public List<Finding> findings() {
        Set<DiagnosedFunction> all = Set.of(DiagnosedFunction.LOGINS, DiagnosedFunction.BRIDGES);
        if (!xmpp.enabled()) {
            return List.of(new Finding(Layer.SERVICE, all, "XMPP is disabled on this node", "run \"xmpp enable\""));
        }
        List<Finding> found = new ArrayList<>();
        for (CheckResult check : checks()) {
            if (!check.success()) {
                String[] parts = check.message().split(": (?=run )", 2);
                found.add(new Finding(Layer.SERVICE, all, parts[0], parts.length == 1 ? "" : parts[1]));
            }
        }
        String host = xmpp.drainedTo();
        if (host != null) {
            found.add(new Finding(
                    Layer.SERVICE,
                    Set.of(),
                    "this node accepts no clients: it redirects them to " + host,
                    "run \"xmpp drain off\" to accept clients again"));
        }
        xmpp.certificateProblems()
                .forEach(objection ->
                        found.add(new Finding(Layer.CERTIFICATE, all, objection, NodeCertificates.REMEDY)));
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
