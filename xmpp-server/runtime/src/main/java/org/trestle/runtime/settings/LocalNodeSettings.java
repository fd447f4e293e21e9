package org.trestle.runtime.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigRenderOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.DurableFiles;
import org.trestle.runtime.network.InterfaceLetters;

/**
 * The settings made with console commands that apply to this node only. They are stored in {@code node.state} in the
 * data directory.
 *
 * @param enabled whether the node serves XMPP
 * @param listen the addresses or interfaces to listen on; if empty, the configuration file applies
 * @param certificate the certificate that {@code xmpp certs} installed, or null
 * @param turn the TURN relay settings
 * @param dns the DNS resolver settings
 * @param domainFiles the source files of each additional domain's certificate, which are watched for renewals
 * @param syslog the servers that receive this node's log
 */
public record LocalNodeSettings(
        boolean enabled,
        List<String> listen,
        @Nullable Certificate certificate,
        LocalTurnSettings turn,
        LocalDnsSettings dns,
        Map<String, List<String>> domainFiles,
        LocalSyslogSettings syslog) {
    private static final String FILE = "node.state";

    /** The settings of a new node, which has XMPP enabled. */
    public static final LocalNodeSettings NEW = new LocalNodeSettings(
            true,
            List.of(),
            null,
            LocalTurnSettings.AS_CONFIGURED,
            LocalDnsSettings.SYSTEM_DEFAULT,
            Map.of(),
            LocalSyslogSettings.NONE);

    /**
     * The names of an installed certificate's files in the node's {@code pki} directory.
     *
     * @param folder the subdirectory that holds the files; null if they are at the top level, where older versions put
     *     them
     * @param sources the paths from which the key, the certificate and the bundle were installed, in that order. They
     *     are watched for renewals. The list is empty if this node cannot read them
     */
    public record Certificate(
            String key,
            String certificate,
            @Nullable String bundle,
            @Nullable String folder,
            List<String> sources) {

        public Certificate {
            sources = List.copyOf(sources);
        }

        static @Nullable Certificate read(Config config) {
            return config.hasPath("key")
                    ? new Certificate(
                            config.getString("key"),
                            config.getString("certificate"),
                            config.hasPath("bundle") ? config.getString("bundle") : null,
                            config.hasPath("folder") ? config.getString("folder") : null,
                            config.hasPath("sources") ? config.getStringList("sources") : List.of())
                    : null;
        }

        void write(Map<String, Object> values) {
            values.put("key", key);
            values.put("certificate", certificate);
            if (bundle != null) {
                values.put("bundle", bundle);
            }
            if (folder != null) {
                values.put("folder", folder);
            }
            if (!sources.isEmpty()) {
                values.put("sources", sources);
            }
        }
    }

    public LocalNodeSettings {
        listen = List.copyOf(listen);
        domainFiles = Map.copyOf(domainFiles);
    }

    public LocalNodeSettings withEnabled(boolean value) {
        return new LocalNodeSettings(value, listen, certificate, turn, dns, domainFiles, syslog);
    }

    public LocalNodeSettings withListen(List<String> value) {
        return new LocalNodeSettings(enabled, value, certificate, turn, dns, domainFiles, syslog);
    }

    /** Returns these settings with the names of this host's interfaces in place of their letters. */
    public LocalNodeSettings withInterfaceNames() {
        return withListen(InterfaceLetters.resolve(listen)).withTurn(turn.withInterfaceNames());
    }

    public LocalNodeSettings withCertificate(@Nullable Certificate value) {
        return new LocalNodeSettings(enabled, listen, value, turn, dns, domainFiles, syslog);
    }

    public LocalNodeSettings withTurn(LocalTurnSettings value) {
        return new LocalNodeSettings(enabled, listen, certificate, value, dns, domainFiles, syslog);
    }

    public LocalNodeSettings withDns(LocalDnsSettings value) {
        return new LocalNodeSettings(enabled, listen, certificate, turn, value, domainFiles, syslog);
    }

    public LocalNodeSettings withSyslog(LocalSyslogSettings value) {
        return new LocalNodeSettings(enabled, listen, certificate, turn, dns, domainFiles, value);
    }

    /** Returns a copy with these source files for a domain. An empty list stops watching the domain's files. */
    public LocalNodeSettings withDomainFiles(String domain, List<String> files) {
        Map<String, List<String>> all = new TreeMap<>(domainFiles);
        all.remove(domain);
        if (!files.isEmpty()) {
            all.put(domain, List.copyOf(files));
        }
        return new LocalNodeSettings(enabled, listen, certificate, turn, dns, all, syslog);
    }

    /**
     * Returns the subdirectories of the node's {@code pki} directory that hold the installed XMPP and TURN
     * certificates.
     */
    public Set<String> folders() {
        return Stream.of(certificate, turn.certificate())
                .filter(Objects::nonNull)
                .map(Certificate::folder)
                .filter(Objects::nonNull)
                .collect(Collectors.toUnmodifiableSet());
    }

    /**
     * Reads the settings from the data directory, or returns {@link #NEW} if there are none. The exception's message is
     * suitable for operators.
     */
    public static LocalNodeSettings read(Path data) throws IOException {
        Path file = data.resolve(FILE);
        return Files.exists(file) ? of(Files.readString(file), file.toString()) : NEW;
    }

    /** Parses the text that {@link #write} wrote. {@code file} is used only in the error message. */
    public static LocalNodeSettings of(String text, String file) throws IOException {
        try {
            Config config = ConfigFactory.parseString(text);
            return new LocalNodeSettings(
                    config.getBoolean("enabled"),
                    config.getStringList("listen"),
                    Certificate.read(config),
                    config.hasPath("turn")
                            ? LocalTurnSettings.read(config.getConfig("turn"))
                            : LocalTurnSettings.AS_CONFIGURED,
                    config.hasPath("dns")
                            ? LocalDnsSettings.read(config.getConfig("dns"))
                            : LocalDnsSettings.SYSTEM_DEFAULT,
                    config.hasPath("domain-files") ? domainFiles(config.getConfigList("domain-files")) : Map.of(),
                    config.hasPath("syslog")
                            ? LocalSyslogSettings.read(config.getConfig("syslog"))
                            : LocalSyslogSettings.NONE);
        } catch (ConfigException corrupt) {
            throw new IOException(
                    file + " is corrupt (" + corrupt.getMessage() + "); remove it to start with the default settings",
                    corrupt);
        }
    }

    private static Map<String, List<String>> domainFiles(List<? extends Config> all) {
        Map<String, List<String>> files = new TreeMap<>();
        all.forEach(each -> files.put(each.getString("domain"), each.getStringList("files")));
        return files;
    }

    /** Writes the settings to disk atomically. */
    public void write(Path data) throws IOException {
        DurableFiles.write(data.resolve(FILE), text().getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the content of the settings file. */
    public String text() {
        Map<String, Object> values = new LinkedHashMap<>();
        values.put("enabled", enabled);
        values.put("listen", listen);
        if (certificate != null) {
            certificate.write(values);
        }
        if (!turn.equals(LocalTurnSettings.AS_CONFIGURED)) {
            values.put("turn", turn.values());
        }
        if (!dns.equals(LocalDnsSettings.SYSTEM_DEFAULT)) {
            values.put("dns", dns.values());
        }
        if (!domainFiles.isEmpty()) {
            values.put(
                    "domain-files",
                    domainFiles.entrySet().stream()
                            .map(each -> Map.of("domain", each.getKey(), "files", each.getValue()))
                            .toList());
        }
        if (!syslog.equals(LocalSyslogSettings.NONE)) {
            values.put("syslog", syslog.values());
        }
        return ConfigFactory.parseMap(values)
                .root()
                .render(ConfigRenderOptions.defaults().setOriginComments(false).setJson(false));
    }

    /** Describes the old and new value of each setting that differs from {@code before}. */
    public String difference(LocalNodeSettings before) {
        List<String> changes = new ArrayList<>();
        changed(changes, "enabled", before.enabled, enabled);
        changed(changes, "listen", before.listen, listen);
        changed(changes, "turn", before.turn, turn);
        changed(changes, "dns", before.dns, dns);
        changed(changes, "syslog", before.syslog, syslog);
        changed(changes, "domain certificate files", before.domainFiles, domainFiles);
        changed(changes, "certificate", file(before.certificate), file(certificate));
        return String.join(", ", changes);
    }

    private static void changed(List<String> changes, String part, Object before, Object after) {
        if (!before.equals(after)) {
            changes.add(part + " " + before + " -> " + after);
        }
    }

    private static String file(@Nullable Certificate certificate) {
        if (certificate == null) {
            return "none";
        }
        return certificate.certificate() + (certificate.folder() == null ? "" : " (" + certificate.folder() + ")");
    }
}
