package org.trestle.runtime.pki;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.trestle.net.ServerIdentity;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.settings.LocalNodeSettings;

/**
 * The current content of the key file, certificate file and optional CA bundle that an operator passed to an install
 * command.
 */
public record CertificateSourceFiles(List<PkiFile> files) {

    /**
     * Returns the paths of the key and certificate files, so that the node can watch them for renewals. Warns the
     * operator if this node cannot read one of them.
     */
    public static List<String> sources(ConsoleRequest request, List<PkiFile> files) {
        List<String> sources = new ArrayList<>();
        for (PkiFile file : files) {
            String path = file.path();
            if (path == null) {
                return List.of();
            }
            if (!isReadable(path, file.bytes())) {
                request.progress("this node's user may not read " + path
                        + ", so run the command again when the certificate is renewed; with read access, the "
                        + "node would reload it automatically");
                return List.of();
            }
            sources.add(path);
        }
        return sources;
    }

    private static boolean isReadable(String path, byte[] content) {
        try {
            return Arrays.equals(Files.readAllBytes(Path.of(path)), content);
        } catch (IOException unreadable) {
            return false;
        }
    }

    /**
     * Returns whether all source files still exist, as far as this user can tell. Operators often delete them after
     * installation.
     */
    public static boolean allExist(List<String> sources) {
        return !sources.isEmpty() && sources.stream().noneMatch(source -> Files.notExists(Path.of(source)));
    }

    public static CertificateSourceFiles read(List<String> sources) throws PkiException {
        List<PkiFile> files = new ArrayList<>();
        for (String source : sources) {
            files.add(PkiFile.of(Path.of(source)));
        }
        return new CertificateSourceFiles(files);
    }

    /** Builds the server's key and certificate chain from these files. Error messages contain the files' full paths. */
    public ServerIdentity identity(Instant now) throws PkiException {
        return TlsIdentityFileReader.read(files.get(0), files.get(1), files.size() > 2 ? files.get(2) : null, now);
    }

    boolean isInstalled(LocalNodeSettings.Certificate installed) {
        return PkiDirectory.folder(named(installed)).equals(installed.folder());
    }

    public LocalNodeSettings.Certificate install(PkiDirectory area, LocalNodeSettings.Certificate before)
            throws PkiException {
        return new LocalNodeSettings.Certificate(
                before.key(), before.certificate(), before.bundle(), area.install(named(before)), before.sources());
    }

    /** Returns these files labelled with the file names that the operator gave when installing the certificate. */
    private List<PkiFile> named(LocalNodeSettings.Certificate installed) {
        List<PkiFile> named = new ArrayList<>(List.of(
                new PkiFile(installed.key(), files.get(0).bytes()),
                new PkiFile(installed.certificate(), files.get(1).bytes())));
        if (files.size() > 2) {
            named.add(new PkiFile(
                    Objects.requireNonNull(installed.bundle()), files.get(2).bytes()));
        }
        return named;
    }
}
