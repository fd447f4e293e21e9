package org.trestle.admin.certificates;

import java.io.IOException;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.bouncycastle.cert.X509CertificateHolder;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.pki.PemText;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.pki.CertificateSubject;
import org.trestle.runtime.pki.Certificates;
import org.trestle.runtime.pki.EncryptedKeys;
import org.trestle.runtime.pki.PkiDirectory;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.pki.PkiFile;
import org.trestle.runtime.pki.PkiFileResolver;
import org.trestle.runtime.pki.TlsIdentityFileReader;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The {@code pki} commands, which manage keys, certificate signing requests and certificates in the node's {@code pki}
 * directory.
 */
public final class PkiCommands {
    private static final String PASSWORD_FILE = "--password-file";

    private static final OutputFields<List<String>> FILES =
            OutputFields.lines("files", OutputSchema.TEXT, name -> name, "no files");

    private static final OutputFields<List<PkiObjectInfo>> OBJECTS =
            OutputFields.blocks("objects", PkiObjectInfo.FIELDS, "nothing");

    private final ClusterWideSettingsStore settings;
    private final PkiFileResolver files;
    private final SecureRandom random = new SecureRandom();

    public PkiCommands(ClusterWideSettingsStore settings, PkiFileResolver files) {
        this.settings = settings;
        this.files = files;
    }

    /** The action of a {@code pki} command. Its PKI exceptions are converted to console errors. */
    private interface Step<R> {
        R run(PkiCommands commands, ConsoleRequest request) throws PkiException, ConsoleException, IOException;
    }

    public static List<CommandDefinition<PkiCommands, ?>> definitions() {
        return List.of(
                look(
                        "pki list",
                        "",
                        "lists the keys, requests and certificates on this node",
                        FILES,
                        (commands, request) -> commands.files.names()),
                change(
                        "pki csr",
                        "<basename> <attribute>…",
                        "creates a key and a certificate signing request: CN:… subjectAltName:a,b O:… OU:… "
                                + "L:… ST:… C:…",
                        PkiCommands::csr),
                change(
                        "pki selfsigned",
                        "<basename> [<attribute>]…",
                        "creates a key and a self-signed certificate",
                        PkiCommands::selfSigned),
                look(
                        "pki inspect",
                        "<file>",
                        "shows the contents of a key or certificate file",
                        OBJECTS,
                        PkiCommands::inspect),
                change(
                        "pki unlock",
                        "<key-file> [--password-file FILE]",
                        "removes the password from a key; prompts for it if no password file is given",
                        PkiCommands::unlock),
                look(
                        "pki match",
                        "<key-file> <crt-file>",
                        "checks whether a key belongs to a certificate",
                        Confirmation.FIELDS,
                        PkiCommands::match),
                look(
                        "pki verify",
                        "<crt-file> <crt-bundle> [<root>]",
                        "checks whether a certificate chains to a root",
                        Confirmation.FIELDS,
                        PkiCommands::verify));
    }

    private static CommandDefinition<PkiCommands, Confirmation> change(
            String words, String usage, String summary, Step<Confirmation> step) {
        return CommandDefinition.change(words, usage, summary, withConsoleErrors(step));
    }

    private static <R> CommandDefinition<PkiCommands, R> look(
            String words, String usage, String summary, OutputFields<R> result, Step<R> step) {
        return CommandDefinition.readOnly(words, usage, summary, result, withConsoleErrors(step));
    }

    private static <R> CommandDefinition.Handler<PkiCommands, R> withConsoleErrors(Step<R> step) {
        return (commands, request) -> {
            try {
                return step.run(commands, request);
            } catch (PkiException failed) {
                throw new ConsoleException(String.valueOf(failed.getMessage()), failed);
            }
        };
    }

    private Confirmation csr(ConsoleRequest request) throws PkiException, ConsoleException {
        PkiDirectory area = files.area();
        String base = requireUnused(request.argument(0), ".key", ".csr");
        CertificateSubject subject = CertificateSubject.parse(
                request.arguments().subList(1, request.arguments().size()));
        Certificates.KeyAndRequest created = Certificates.request(subject, random);
        return Confirmation.of(
                "created key file " + area.store(base + ".key", PemText.write(created.key())),
                "created certificate request " + area.store(base + ".csr", PemText.write(created.request())));
    }

    private Confirmation selfSigned(ConsoleRequest request) throws PkiException, ConsoleException {
        PkiDirectory area = files.area();
        String base = requireUnused(request.argument(0), ".key", ".crt");
        List<String> attributes =
                request.arguments().subList(1, request.arguments().size());
        String domain = settings.domain();
        CertificateSubject subject = attributes.isEmpty() && domain != null
                ? CertificateSubject.of(List.of(domain))
                : CertificateSubject.parse(attributes);
        Certificates.KeyAndCertificate created = Certificates.selfSigned(subject, Instant.now(), random);
        return Confirmation.of(
                "created key file " + area.store(base + ".key", PemText.write(created.key())),
                "created certificate " + area.store(base + ".crt", PemText.write(created.certificate())));
    }

    private String requireUnused(String base, String... endings) throws ConsoleException, PkiException {
        for (String ending : endings) {
            files.area().path(base + ending);
            if (files.area().has(base + ending)) {
                throw new ConsoleException(
                        ErrorCategory.CONFLICT, "the file " + base + ending + " already exists; choose another name");
            }
        }
        return base;
    }

    private Confirmation unlock(ConsoleRequest request) throws PkiException, ConsoleException, IOException {
        PkiFile file = files.find(request.terminal(), request.argument(0));
        String name = EncryptedKeys.unlockedName(file, EncryptedKeys.KEY);
        if (name == null) {
            // This call is made only for its exception: if the file contains no key, it throws a more specific error
            // than the one below.
            EncryptedKeys.unlock(file, new char[0]);
            throw new ConsoleException(file.name() + " is not locked");
        }
        EncryptedKeys.Unlocked unlocked = EncryptedKeys.unlockWithoutPassword(file);
        if (unlocked == null) {
            String password = request.existingSecret(PASSWORD_FILE, "password");
            unlocked = EncryptedKeys.unlock(file, password.toCharArray());
        }
        List<String> lines = new ArrayList<>();
        // The copy may replace the file itself, so it keeps the certificates that accompany a PEM key.
        List<Object> content = new ArrayList<>(List.of(unlocked.key()));
        file.objects().stream().filter(X509CertificateHolder.class::isInstance).forEach(content::add);
        keep(lines, "unlocked key file ", name, file, EncryptedKeys.copyOf(file, content));
        if (!unlocked.certificates().isEmpty()) {
            keep(
                    lines,
                    "its certificates ",
                    String.valueOf(EncryptedKeys.unlockedName(file, EncryptedKeys.CERTIFICATE)),
                    file,
                    EncryptedKeys.copyOf(file, unlocked.certificates()));
        }
        return Confirmation.of(lines.toArray(String[]::new));
    }

    /**
     * Stores a file. An existing file of that name is kept under another name, because it may be the only copy of a
     * key.
     */
    private void keep(List<String> lines, String what, String name, PkiFile locked, byte[] content)
            throws PkiException {
        PkiDirectory area = files.area();
        if (area.has(name)) {
            byte[] present = area.read(name);
            if (!Arrays.equals(present, content) && !Arrays.equals(present, locked.bytes())) {
                int number = 1;
                while (area.has(name + "." + number)) {
                    number++;
                }
                area.store(name + "." + number, present);
                lines.add("the existing file " + name + " was renamed to " + name + "." + number);
            }
        }
        lines.add(what + area.store(name, content));
    }

    private List<PkiObjectInfo> inspect(ConsoleRequest request) throws PkiException, ConsoleException, IOException {
        PkiFile file = files.find(request.terminal(), request.argument(0));
        List<PkiObjectInfo> blocks = new ArrayList<>();
        for (Object object : file.objects()) {
            if (!(object instanceof X509CertificateHolder)) {
                blocks.add(PkiObjectInfo.of(object));
            }
        }
        if (blocks.isEmpty()) {
            for (X509Certificate certificate : file.readable()) {
                blocks.add(PkiObjectInfo.of(certificate));
            }
        }
        return blocks;
    }

    private Confirmation match(ConsoleRequest request) throws PkiException, ConsoleException, IOException {
        PkiFile key = files.find(request.terminal(), request.argument(0));
        PkiFile certificate = files.find(request.terminal(), request.argument(1));
        TlsIdentityFileReader.ofKey(key, certificate, null);
        return Confirmation.of("Key and certificate pair match");
    }

    private Confirmation verify(ConsoleRequest request) throws PkiException, ConsoleException, IOException {
        PkiFile file = files.find(request.terminal(), request.argument(0));
        PkiFile bundle = files.find(request.terminal(), request.argument(1));
        List<X509Certificate> chain = file.readable();
        List<X509Certificate> others = new ArrayList<>(bundle.readable());
        List<X509Certificate> roots = new ArrayList<>();
        String root = request.argumentOrNull(2);
        if (root != null) {
            roots.addAll(files.find(request.terminal(), root).readable());
        } else {
            others.stream()
                    .filter(each -> each.getSubjectX500Principal().equals(each.getIssuerX500Principal()))
                    .forEach(roots::add);
        }
        if (roots.isEmpty()) {
            throw new ConsoleException(
                    bundle.name() + " holds no root (a self-signed certificate); give one as the third file");
        }
        others.addAll(chain.subList(1, chain.size()));
        Certificates.verify(chain.get(0), others, roots);
        return Confirmation.of("verified " + file.name() + ": "
                + chain.get(0).getSubjectX500Principal().getName());
    }
}
