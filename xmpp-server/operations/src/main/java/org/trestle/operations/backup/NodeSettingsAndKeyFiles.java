package org.trestle.operations.backup;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.io.DurableFiles;
import org.trestle.operations.options.OptionsCheck;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.pki.PkiDirectory;
import org.trestle.runtime.pki.PkiDirectory.Role;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.pki.PkiFile;
import org.trestle.runtime.settings.LocalNodeSettings;
import org.trestle.runtime.shell.ConsoleException;

/**
 * A node's local files, keyed by relative path: its settings, and the keys and certificates that it presents to
 * clients. Its cluster identity is excluded, because a restored node gets a new one.
 */
public final class NodeSettingsAndKeyFiles {
    static final String SETTINGS = "node.state";

    private static final String OPTIONS = "shared-options";
    private static final String SELF_SIGNED = "tls";

    private final NodeConfig config;
    private final NodeConfig.Tls relay;
    private final PkiDirectory area;
    private final OptionsCheck options;

    /** The service and origin of a certificate. The constant's name is the prefix of its file names in the backup. */
    enum Source {
        XMPP_INSTALLED,
        XMPP_CONFIGURED,
        XMPP_SELF_SIGNED,
        TURN_INSTALLED,
        TURN_CONFIGURED;

        String name(Role role, String file) {
            return name() + "/" + role + "/" + file;
        }
    }

    /** @param relay the relay's certificate files from the configuration */
    public NodeSettingsAndKeyFiles(NodeConfig config, NodeConfig.Tls relay, PkiDirectory area, OptionsCheck options) {
        this.options = options;
        this.config = config;
        this.relay = relay;
        this.area = area;
    }

    /** Returns the host of this node's cluster address. */
    String address() {
        return config.node().cluster().host();
    }

    NodeAddress cluster() {
        return config.node().cluster();
    }

    String name() {
        return config.node().name();
    }

    boolean isConfigured(Source source) {
        return (source == Source.XMPP_CONFIGURED ? config.tls() : relay).key() != null;
    }

    PkiDirectory area() {
        return area;
    }

    /** Warns if this node lacks options that a member of the backup had. Earlier releases have saved none. */
    void compareOptions(ConsoleRequest request, BackupManifest.Member former) {
        Map<String, byte[]> files = former.files();
        byte[] saved = files == null ? null : files.get(OPTIONS);
        if (saved != null) {
            options.warnAfterRestore(request, former.name(), saved);
        }
    }

    /** Reads all files. It blocks. */
    Map<String, byte[]> readAll(LocalNodeSettings state) throws IOException, PkiException {
        Map<String, byte[]> files = new LinkedHashMap<>();
        files.put(SETTINGS, state.text().getBytes(StandardCharsets.UTF_8));
        files.put(OPTIONS, options.save());
        if (!add(files, Source.XMPP_INSTALLED, state.certificate())
                && !add(files, Source.XMPP_CONFIGURED, config.tls())) {
            selfSigned(files, config.data());
        }
        if (!add(files, Source.TURN_INSTALLED, state.turn().certificate())) {
            add(files, Source.TURN_CONFIGURED, relay);
        }
        for (String name : area.list()) {
            if (!area.isCommandOutput(name)) {
                files.put("pki/" + name, area.read(name));
            }
        }
        return files;
    }

    private boolean add(Map<String, byte[]> files, Source source, LocalNodeSettings.@Nullable Certificate installed)
            throws PkiException {
        if (installed == null) {
            return false;
        }
        add(files, source, Role.KEY, area.installed(installed.folder(), Role.KEY, installed.key()));
        add(
                files,
                source,
                Role.CERTIFICATE,
                area.installed(installed.folder(), Role.CERTIFICATE, installed.certificate()));
        if (installed.bundle() != null) {
            add(files, source, Role.BUNDLE, area.installed(installed.folder(), Role.BUNDLE, installed.bundle()));
        }
        return true;
    }

    private static boolean add(Map<String, byte[]> files, Source source, NodeConfig.Tls configured)
            throws PkiException {
        if (configured.key() == null || configured.certificate() == null) {
            return false;
        }
        add(files, source, Role.KEY, of(configured.key()));
        add(files, source, Role.CERTIFICATE, of(configured.certificate()));
        if (configured.bundle() != null) {
            add(files, source, Role.BUNDLE, of(configured.bundle()));
        }
        return true;
    }

    private static PkiFile of(Path file) throws PkiException {
        return new PkiFile(file.getFileName().toString(), PkiFile.of(file).bytes());
    }

    private static void add(Map<String, byte[]> files, Source source, Role role, PkiFile file) {
        files.put(source.name(role, file.name()), file.bytes());
    }

    /** Returns whether a member with these files has presented this certificate. */
    static boolean hasCertificate(Map<String, byte[]> files, X509Certificate certificate) {
        return Stream.of(Source.values())
                .flatMap(source -> of(files, source).stream())
                .anyMatch(file -> contains(file, certificate));
    }

    private static boolean contains(PkiFile file, X509Certificate certificate) {
        try {
            return file.readable().contains(certificate);
        } catch (PkiException noCertificates) {
            return false;
        }
    }

    /** Restores this node's self-signed key and certificate. */
    void selfSigned(List<PkiFile> files) throws ConsoleException {
        try {
            for (PkiFile file : files) {
                DurableFiles.write(config.data().resolve(SELF_SIGNED).resolve(file.name()), file.bytes());
            }
        } catch (IOException unwritable) {
            throw new ConsoleException(
                    SELF_SIGNED + " cannot be written in " + config.data() + ": " + unwritable.getMessage(),
                    unwritable);
        }
    }

    private static void selfSigned(Map<String, byte[]> files, Path data) throws IOException {
        Path key = data.resolve(SELF_SIGNED).resolve("self.key");
        Path certificate = data.resolve(SELF_SIGNED).resolve("self.crt");
        if (Files.exists(key) && Files.exists(certificate)) {
            files.put(Source.XMPP_SELF_SIGNED.name(Role.KEY, "self.key"), Files.readAllBytes(key));
            files.put(Source.XMPP_SELF_SIGNED.name(Role.CERTIFICATE, "self.crt"), Files.readAllBytes(certificate));
        }
    }

    /**
     * Returns the key, certificate and CA bundle files that {@code files} contains for {@code source}, in that order.
     * The list is empty if there are none.
     */
    static List<PkiFile> of(Map<String, byte[]> files, Source source) {
        List<PkiFile> found = new ArrayList<>();
        for (Role role : Role.values()) {
            String start = source.name(role, "");
            files.forEach((name, content) -> {
                if (name.startsWith(start)) {
                    found.add(new PkiFile(name.substring(start.length()), content));
                }
            });
        }
        return found;
    }
}
