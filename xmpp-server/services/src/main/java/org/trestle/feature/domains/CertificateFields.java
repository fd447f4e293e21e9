package org.trestle.feature.domains;

import static org.trestle.admin.capability.SettingType.CERTIFICATES;
import static org.trestle.admin.capability.SettingType.FILE;

import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.admin.capability.SettingsSection.Draft;
import org.trestle.admin.certificates.TlsIdentityArgumentLoader;
import org.trestle.admin.settings.HostedDomain;
import org.trestle.net.ServerIdentity;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.pki.CertificateValidator;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.pki.PkiFile;
import org.trestle.runtime.shell.ConsoleException;

/** The key and the certificate chain of a domain or public name in the settings file. */
public final class CertificateFields {

    private CertificateFields() {}

    public static <T> SettingsSection<T> addTo(
            SettingsSection<T> section, OutputFields.Getter<T, HostedDomain.Identity> identity) {
        return section.field(
                        "key",
                        FILE,
                        entry -> pem(identity.of(entry), HostedDomain.Identity::key),
                        (entry, key) -> isKept(identity.of(entry), key, null))
                .field(
                        "certificate",
                        FILE.parsedBy(CERTIFICATES.parser()),
                        entry -> pem(identity.of(entry), HostedDomain.Identity::certificate),
                        (entry, chain) -> isKept(identity.of(entry), null, chain))
                .check(CertificateFields::check);
    }

    private static @Nullable String pem(
            HostedDomain.@Nullable Identity identity, Function<HostedDomain.Identity, HostedDomain.NamedPem> part) {
        return identity == null ? null : part.apply(identity).pem();
    }

    /** Returns whether the stored chain would stay the same with this key or these certificates, in whatever format and order they are. */
    private static boolean isKept(
            HostedDomain.@Nullable Identity stored, @Nullable String key, @Nullable String chain) {
        if (stored == null) {
            return false;
        }
        try {
            return read(
                            key == null ? stored.key().pem() : key,
                            chain == null ? stored.certificate().pem() : chain)
                    .chain()
                    .equals(read(stored.key().pem(), stored.certificate().pem()).chain());
        } catch (PkiException otherKey) {
            return false;
        }
    }

    private static void check(Draft<?> entry) throws ConsoleException {
        if (entry.gives("key") != entry.gives("certificate")) {
            throw new ConsoleException("give both the key and the certificate");
        }
        if (!entry.gives("key")) {
            return;
        }
        try {
            List<String> objections = CertificateValidator.of(entry.node().config())
                    .objections(
                            read(entry.text("key"), entry.text("certificate")),
                            entry.name(),
                            entry.node().timers().now());
            if (!objections.isEmpty()) {
                throw new ConsoleException("clients would refuse the certificate: " + String.join("; ", objections));
            }
        } catch (PkiException unusable) {
            throw new ConsoleException(String.valueOf(unusable.getMessage()), unusable);
        }
    }

    private static ServerIdentity read(String key, String chain) throws PkiException {
        return TlsIdentityArgumentLoader.read(
                new PkiFile("\"key\"", SettingType.bytes(key)),
                new PkiFile("\"certificate\"", SettingType.bytes(chain)));
    }
}
