package org.trestle.operations.xmpp;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.trestle.admin.certificates.NodeCertificates;
import org.trestle.runtime.console.CheckResult;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.ServiceState;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.shell.ConsoleException;

/** Provides the health checks and life cycle of this node's XMPP server. */
public final class XmppSubsystem implements Subsystem {
    private final XmppAdminOperations xmpp;
    private final XmppCommands commands;

    XmppSubsystem(XmppAdminOperations xmpp, XmppCommands commands) {
        this.xmpp = xmpp;
        this.commands = commands;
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
        String fault = commands.readiness().fault();
        if (fault != null) {
            found.add(new DiagnosticFinding(Layer.SERVICE, all, fault, "\"xmpp alarms\" shows the cause"));
        }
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
