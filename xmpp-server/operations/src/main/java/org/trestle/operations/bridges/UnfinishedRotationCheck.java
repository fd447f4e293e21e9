package org.trestle.operations.bridges;

import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Set;
import org.trestle.admin.capability.NodeContext;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.auth.callbridge.ComponentSecrets;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.Subsystem;
import org.trestle.xmpp.component.OldSecretExpiry;

/** Runs the {@link OldSecretExpiry}, and lets the doctor name each call bridge and gateway that still has two secrets. */
final class UnfinishedRotationCheck implements Subsystem {
    private final CallBridges components;
    private final OldSecretExpiry expiry;

    UnfinishedRotationCheck(NodeContext node) {
        this.components = node.callBridges();
        this.expiry = new OldSecretExpiry(node.cluster(), components, node.timers(), node.metrics());
    }

    @Override
    public String name() {
        return "secret rotations";
    }

    @Override
    public void start() {
        expiry.start();
    }

    @Override
    public void close() {
        expiry.close();
    }

    @Override
    public Set<HealthCheckCategory> diagnosedFunctions() {
        return Set.of();
    }

    @Override
    public List<DiagnosticFinding> findings() {
        return expiry.rotations().entrySet().stream()
                .map(each -> finding(each.getKey(), each.getValue()))
                .toList();
    }

    private DiagnosticFinding finding(String name, ComponentSecrets.Old old) {
        String group = components.gateways().exists(name) ? "xmpp component" : "xmpp callbridge";
        return new DiagnosticFinding(
                DiagnosticFinding.Layer.STRENGTH,
                Set.of(),
                "the old secret of " + name + " is still valid, since a rotation at " + old.since() + "; it ends after "
                        + OldSecretExpiry.MAX_UNUSED.toDays() + " days without use, at the earliest at "
                        + expiry.endOf(name, old).truncatedTo(ChronoUnit.MINUTES),
                "give the new secret to every instance, including the standbys, and run \"" + group + " retire-secret "
                        + name + "\"");
    }
}
