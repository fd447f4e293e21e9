package org.trestle.runtime.pki;

import java.time.Instant;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.net.ServerIdentity;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.pki.PkiDirectory.Role;
import org.trestle.runtime.settings.LocalNodeSettings;

/**
 * Provides the key and certificate of a service. In order of precedence, they come from a console command, the
 * configuration or the service's fallback. Only {@link #problem} is thread-safe.
 */
public final class TlsIdentityProvider {
    private static final Logger log = LoggerFactory.getLogger(TlsIdentityProvider.class);

    private final Dependencies dependencies;
    private volatile @Nullable CertificateProblem problem;
    private volatile @Nullable CertificateProblem sourceProblem;

    /**
     * The dependencies of this class.
     *
     * @param owner the certificate's owner as worded in messages, such as {@code the node's}
     * @param about the machine-readable owner, as in {@link CertificateProblem#about}
     * @param files the directory in which commands install certificates; null if the service has no such commands
     * @param configured the files named in the configuration
     * @param fallback the identity to use if none is installed or configured
     */
    public record Dependencies(
            String owner,
            String about,
            @Nullable PkiDirectory files,
            NodeConfig.Tls configured,
            Fallback fallback,
            CertificateValidator preflight,
            Supplier<Instant> clock) {}

    /** Creates or loads the fallback identity. */
    @FunctionalInterface
    public interface Fallback {
        ServerIdentity identity() throws PkiException;
    }

    public TlsIdentityProvider(Dependencies dependencies) {
        this.dependencies = dependencies;
    }

    /** Loads the identity that currently applies. Fails if it is unusable. */
    public ServerIdentity read(LocalNodeSettings.@Nullable Certificate installed) throws PkiException {
        ServerIdentity found = find(installed);
        problem = null;
        sourceProblem = null;
        return found;
    }

    private ServerIdentity find(LocalNodeSettings.@Nullable Certificate installed) throws PkiException {
        Instant now = dependencies.clock().get();
        PkiDirectory files = dependencies.files();
        if (installed != null && files != null) {
            return installed(files, installed, now);
        }
        ServerIdentity configured = configured(dependencies.configured(), now);
        return configured == null ? dependencies.fallback().identity() : configured;
    }

    /**
     * Reloads the key and certificate from their files, which may have been renewed. Returns {@code present} if the
     * files are unusable.
     *
     * @param domain the domain that clients expect; null if there is no specific one
     */
    public ServerIdentity renew(
            LocalNodeSettings.@Nullable Certificate installed, ServerIdentity present, @Nullable String domain) {
        try {
            ServerIdentity fresh = find(installed);
            if (fresh.certificateFile().equals(present.certificateFile())) {
                dependencies
                        .preflight()
                        .checkRenewal(
                                present, fresh, domain, dependencies.clock().get());
            }
            problem = null;
            return fresh;
        } catch (PkiException unusable) {
            problem = notRenewed(present, String.valueOf(unusable.getMessage()), problem);
            return present;
        }
    }

    /**
     * Checks the files from which the operator installed the certificate, and installs them again if they have changed.
     * Returns the newly installed certificate, or null if the files are unchanged or unusable.
     */
    public LocalNodeSettings.@Nullable Certificate installRenewed(
            LocalNodeSettings.@Nullable Certificate installed, ServerIdentity present, @Nullable String domain) {
        PkiDirectory files = dependencies.files();
        if (files == null || installed == null || !CertificateSourceFiles.allExist(installed.sources())) {
            sourceProblem = null;
            return null;
        }
        try {
            CertificateSourceFiles found = CertificateSourceFiles.read(installed.sources());
            if (found.isInstalled(installed)) {
                sourceProblem = null;
                return null;
            }
            Instant now = dependencies.clock().get();
            dependencies.preflight().checkRenewal(present, found.identity(now), domain, now);
            sourceProblem = null;
            return found.install(files, installed);
        } catch (PkiException unusable) {
            sourceProblem = notRenewed(present, String.valueOf(unusable.getMessage()), sourceProblem);
            return null;
        }
    }

    private CertificateProblem notRenewed(ServerIdentity present, String reason, @Nullable CertificateProblem before) {
        CertificateProblem found = notRenewed(dependencies.owner(), dependencies.about(), present, reason);
        if (!found.equals(before)) {
            log.warn("{} certificate was not replaced: {}", dependencies.owner(), reason);
        }
        return found;
    }

    /**
     * Creates the problem report for a renewed certificate that is unusable. The previous certificate, {@code present},
     * remains in use.
     */
    public static CertificateProblem notRenewed(String owner, String about, ServerIdentity present, String reason) {
        return new CertificateProblem(
                CertificateProblem.Kind.NOT_RENEWED,
                about,
                owner + " certificate is not renewed, and the previous one remains in use until "
                        + present.certificate().getNotAfter().toInstant() + ": " + reason,
                "replace the files with a valid key and certificate; they are reloaded as soon as " + "they change");
    }

    /** Returns the reason why a newer certificate is not in use, or null if there is none. Thread-safe. */
    public @Nullable CertificateProblem problem() {
        CertificateProblem found = problem;
        return found == null ? sourceProblem : found;
    }

    private static ServerIdentity installed(PkiDirectory files, LocalNodeSettings.Certificate installed, Instant now)
            throws PkiException {
        String folder = installed.folder();
        String bundle = installed.bundle();
        return TlsIdentityFileReader.read(
                files.installed(folder, Role.KEY, installed.key()),
                files.installed(folder, Role.CERTIFICATE, installed.certificate()),
                bundle == null ? null : files.installed(folder, Role.BUNDLE, bundle),
                now);
    }

    /** Loads the identity that the configuration names, or returns null if it names none. */
    public static @Nullable ServerIdentity configured(NodeConfig.Tls tls, Instant now) throws PkiException {
        if (tls.key() == null || tls.certificate() == null) {
            return null;
        }
        return TlsIdentityFileReader.read(
                PkiFile.of(tls.key()),
                PkiFile.of(tls.certificate()),
                tls.bundle() == null ? null : PkiFile.of(tls.bundle()),
                now);
    }
}
