package org.trestle.operations.diagnostics.support;

import java.lang.management.ManagementFactory;
import java.lang.management.RuntimeMXBean;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.trestle.cluster.pki.PemText;
import org.trestle.net.ServerIdentity;
import org.trestle.net.SubjectAltNames;
import org.trestle.operations.diagnostics.doctor.HostResources;
import org.trestle.runtime.settings.LocalNodeSettings;
import org.trestle.runtime.shell.BuildInfo;

/** Collects the information about this node that no command shows. Thread-safe and non-blocking. */
public final class NodeInfoCollector {

    private final Dependencies dependencies;

    /**
     * The sources of the information.
     *
     * @param options the options that differ from their defaults, without secrets
     * @param shown the certificates presented to clients, by service
     */
    public record Dependencies(
            Map<String, String> options,
            Supplier<LocalNodeSettings> state,
            Supplier<Map<String, ServerIdentity>> shown,
            Supplier<HostResources> hostResources,
            InstantSource clock) {}

    public NodeInfoCollector(Dependencies dependencies) {
        this.dependencies = dependencies;
    }

    /** Returns the content of each file by its name. */
    Map<String, String> collect() {
        Map<String, String> texts = new LinkedHashMap<>();
        texts.put("machine.txt", hostResources());
        texts.put(
                "options.txt",
                dependencies.options().isEmpty()
                        ? "all options have their defaults\n"
                        : dependencies.options().entrySet().stream()
                                .map(option -> option.getKey() + " = " + option.getValue() + "\n")
                                .collect(Collectors.joining()));
        texts.put("node.state", dependencies.state().get().text());
        texts.put(
                "certificates.txt",
                dependencies.shown().get().entrySet().stream()
                        .map(shown -> certificates(shown.getKey(), shown.getValue()))
                        .collect(Collectors.joining("\n")));
        return texts;
    }

    private String hostResources() {
        RuntimeMXBean java = ManagementFactory.getRuntimeMXBean();
        Runtime process = Runtime.getRuntime();
        HostResources hostResources = dependencies.hostResources().get();
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("Time", dependencies.clock().instant().truncatedTo(ChronoUnit.SECONDS));
        facts.put("Started", Instant.ofEpochMilli(java.getStartTime()).truncatedTo(ChronoUnit.SECONDS));
        facts.put("Trestle", BuildInfo.CURRENT.text());
        facts.put("Java", java.getVmName() + " " + java.getVmVersion());
        facts.put(
                "Java options",
                java.getInputArguments().stream()
                        .filter(option -> option.startsWith("-X"))
                        .collect(Collectors.joining(" ")));
        facts.put(
                "System",
                System.getProperty("os.name") + " " + System.getProperty("os.version") + " "
                        + System.getProperty("os.arch"));
        facts.put("Processors", process.availableProcessors());
        facts.put("Load", ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage());
        facts.put(
                "Heap",
                ((process.totalMemory() - process.freeMemory()) >> 20) + " MiB of " + (process.maxMemory() >> 20)
                        + " MiB in use");
        facts.put("Disk", (hostResources.free() >> 20) + " MiB free at " + hostResources.data());
        facts.put("File descriptors", hostResources.open() + " of " + hostResources.maxDescriptors() + " in use");
        return facts.entrySet().stream()
                .map(fact -> String.format(Locale.ROOT, "%-16s : %s%n", fact.getKey(), fact.getValue()))
                .collect(Collectors.joining());
    }

    private static String certificates(String use, ServerIdentity identity) {
        List<X509Certificate> chain = identity.chain();
        StringBuilder text = new StringBuilder(use + " presents " + identity.certificateFile() + " for "
                + String.join(", ", SubjectAltNames.of(identity.certificate())) + "\n");
        for (X509Certificate certificate : chain) {
            text.append("  ")
                    .append(certificate.getSubjectX500Principal().getName())
                    .append(", by ")
                    .append(certificate.getIssuerX500Principal().getName())
                    .append(", ")
                    .append(certificate.getNotBefore().toInstant())
                    .append(" to ")
                    .append(certificate.getNotAfter().toInstant())
                    .append('\n');
        }
        return text + PemText.of(chain.toArray());
    }
}
