package org.trestle.operations.diagnostics.doctor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.net.ServerIdentity;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.DurationText;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.pki.CertificateChecks;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.pki.TlsIdentityProvider;
import org.trestle.runtime.ports.PortCheck;
import org.trestle.runtime.process.DataDirectoryAccess;
import org.trestle.runtime.settings.LocalNodeSettings;
import org.trestle.runtime.shell.CommandLineClient;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.NodeProcessProbe;
import org.trestle.runtime.shell.ResponsivenessProbe;

/** Diagnoses why a node is not running, from its configuration and data directory. Changes nothing. */
public final class StartupDiagnosis {
    private static final EnumSet<HealthCheckCategory> ALL = EnumSet.allOf(HealthCheckCategory.class);

    private final NodeConfig config;
    private final List<DiagnosticFinding> found = new ArrayList<>();

    /** Lists the ports without which a node does not start. */
    @FunctionalInterface
    public interface EssentialPorts {
        List<PortCheck.Port> of(NodeConfig config, LocalNodeSettings settings) throws ConsoleException;
    }

    private StartupDiagnosis(NodeConfig config) {
        this.config = config;
    }

    /**
     * Returns the findings; the last one states that the node is not running, or that this user cannot tell.
     *
     * @param start the command that starts the node
     * @param doctorCommand the command that repeats this diagnosis
     */
    public static List<DiagnosticFinding> findings(
            NodeConfig config, EssentialPorts ports, String start, String doctorCommand) {
        StartupDiagnosis node = new StartupDiagnosis(config);
        node.found.addAll(HostResources.disk(config.data()).findings());
        if (node.isInaccessible(doctorCommand)) {
            return node.found;
        }
        node.checkFiles();
        node.checkPorts(ports);
        node.checkCertificate();
        node.found.add(new DiagnosticFinding(
                Layer.SERVICE,
                ALL,
                "no node is running in " + config.data() + node.lastWriteSuffix(),
                "start it: \"" + start + "\""));
        return node.found;
    }

    /** Returns the finding for an invalid configuration. */
    public static DiagnosticFinding invalidConfiguration(String message) {
        return finding(message, "correct the file; \"trestle run\" rejects it too");
    }

    /** Returns the finding for a node that runs, but does not answer. */
    public static DiagnosticFinding unresponsive(Path data) {
        return finding(ResponsivenessProbe.description(data), ResponsivenessProbe.remedy(data));
    }

    /** Returns the findings for a node that runs, but has no console. Its ports and files are in use, and are not checked. */
    public static List<DiagnosticFinding> withoutConsole(Path data) {
        List<DiagnosticFinding> found = new ArrayList<>(HostResources.disk(data).findings());
        found.add(finding(NodeProcessProbe.describeNoConsole(data), NodeProcessProbe.NO_CONSOLE_REMEDY));
        return found;
    }

    private static DiagnosticFinding finding(String description, String remedy) {
        return new DiagnosticFinding(Layer.MACHINE, ALL, description, remedy);
    }

    /** Returns whether this user lacks access to the data directory, in which case no further diagnosis is possible. */
    private boolean isInaccessible(String doctorCommand) {
        try {
            String owner = Files.isDirectory(config.data()) ? DataDirectoryCheck.hiddenBy(config.data()) : null;
            if (owner != null) {
                found.add(finding(
                        "the data directory " + config.data() + " can be inspected only by "
                                + (owner.equals("root") ? owner : owner + " and root"),
                        "run: sudo -u " + owner + " " + doctorCommand));
            }
            return owner != null;
        } catch (IOException unreadable) {
            return false; // Ignore the error here; checkFiles() reports it later.
        }
    }

    private void checkFiles() {
        Path standard = Path.of(CommandLineClient.DEFAULT_DIRECTORY);
        if (config.data().equals(standard) && Files.isSymbolicLink(standard)) {
            found.add(finding(
                    standard + " is a link, with which systemd may refuse to start the service",
                    "replace the link with a directory, and mount the data there"));
        }
        // The doctor does not run in the service, so it can judge only the links.
        for (String problem : DataDirectoryAccess.problems(config.data(), Map.of())) {
            String[] parts = problem.split("; ", 2);
            found.add(finding(parts[0], parts[1]));
        }
        try {
            if (Files.isDirectory(config.data())) {
                found.addAll(DataDirectoryCheck.findings(config.data()));
            }
        } catch (IOException closed) {
            found.add(finding(
                    "cannot read the data directory " + config.data() + ": " + closed.getMessage(),
                    "run the command as the node's user, or as root"));
        }
    }

    private void checkPorts(EssentialPorts ports) {
        try {
            PortCheck.check(ports.of(config, LocalNodeSettings.read(config.data())));
        } catch (ConsoleException failure) {
            String[] parts = String.valueOf(failure.getMessage()).split(": ", 2);
            found.add(finding(parts[0], parts.length == 1 ? "choose another port" : parts[1]));
        } catch (IOException damaged) {
            found.add(finding(
                    String.valueOf(damaged.getMessage()),
                    "the file holds only this node's local settings; no other data is lost"));
        }
    }

    private void checkCertificate() {
        try {
            ServerIdentity identity = TlsIdentityProvider.configured(config.tls(), Instant.now());
            List<String> objections =
                    identity == null ? List.of() : CertificateChecks.problems(identity, config.domain(), Instant.now());
            if (identity != null && !objections.isEmpty()) {
                found.add(new DiagnosticFinding(
                        Layer.CERTIFICATE,
                        EnumSet.of(HealthCheckCategory.LOGINS, HealthCheckCategory.BRIDGES),
                        "clients will reject the certificate " + identity.certificateFile() + ": "
                                + String.join("; ", objections),
                        "configure another certificate in trestle.tls"));
            }
        } catch (PkiException unusable) {
            found.add(finding(String.valueOf(unusable.getMessage()), "correct trestle.tls, or the file"));
        }
    }

    /** Returns a message suffix with the age of the last write to the Raft log; empty if unknown. */
    private String lastWriteSuffix() {
        Path log = config.data().resolve("cluster/log/synced");
        @Nullable Instant last = null;
        try {
            last = Files.exists(log) ? Files.getLastModifiedTime(log).toInstant() : null;
        } catch (IOException unknown) {
            return "";
        }
        return last == null
                ? ""
                : "; its last write was " + DurationText.format(Duration.between(last, Instant.now())) + " ago";
    }
}
