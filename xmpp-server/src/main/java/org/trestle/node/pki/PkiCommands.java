package org.trestle.node.pki;

import java.io.IOException;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.bouncycastle.cert.X509CertificateHolder;
import org.trestle.auth.Obstacle;
import org.trestle.node.console.Capability;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.Done;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Request;
import org.trestle.node.console.Schema;
import org.trestle.node.console.Verb;
import org.trestle.node.settings.SharedSettings;
import org.trestle.node.shell.ConsoleException;

/**
 * The {@code pki} commands, which manage keys, certificate signing requests and certificates in the node's file area.
 */
public final class PkiCommands implements Capability {
    private static final String PASSWORD_FILE = "--password-file";

    private static final Fields<List<String>> FILES = Fields.lines("files", Schema.TEXT, name -> name, "no files");

    private static final Fields<List<Held>> OBJECTS = Fields.blocks("objects", Held.FIELDS, "nothing");

    private final SharedSettings settings;
    private final NamedFiles files;
    private final SecureRandom random = new SecureRandom();

    public PkiCommands(SharedSettings settings, NamedFiles files) {
        this.settings = settings;
        this.files = files;
    }

    /** The action of a {@code pki} command. Its PKI exceptions are converted to console errors. */
    private interface Step<R> {
        R run(PkiCommands commands, Request request) throws PkiException, ConsoleException, IOException;
    }

    @Override
    public String name() {
        return "certificates";
    }

    @Override
    public List<Verb<?>> verbs() {
        return CommandDefinition.bind(definitions(), this);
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
                        Done.TOLD,
                        PkiCommands::match),
                look(
                        "pki verify",
                        "<crt-file> <crt-bundle> [<root>]",
                        "checks whether a certificate chains to a root",
                        Done.TOLD,
                        PkiCommands::verify));
    }

    private static CommandDefinition<PkiCommands, Done> change(
            String words, String usage, String summary, Step<Done> step) {
        return CommandDefinition.change(words, usage, summary, inWords(step));
    }

    private static <R> CommandDefinition<PkiCommands, R> look(
            String words, String usage, String summary, Fields<R> result, Step<R> step) {
        return CommandDefinition.look(words, usage, summary, result, inWords(step));
    }

    private static <R> CommandDefinition.Handler<PkiCommands, R> inWords(Step<R> step) {
        return (commands, request) -> {
            try {
                return step.run(commands, request);
            } catch (PkiException failed) {
                throw new ConsoleException(String.valueOf(failed.getMessage()), failed);
            }
        };
    }

    private Done csr(Request request) throws PkiException, ConsoleException {
        FileArea area = files.area();
        String base = fresh(request.argument(0), ".key", ".csr");
        Subject subject =
                Subject.parse(request.arguments().subList(1, request.arguments().size()));
        Certificates.KeyAndRequest made = Certificates.request(subject, random);
        return Done.of(
                "created key file " + area.store(base + ".key", PemText.write(made.key())),
                "created certificate request " + area.store(base + ".csr", PemText.write(made.request())));
    }

    private Done selfSigned(Request request) throws PkiException, ConsoleException {
        FileArea area = files.area();
        String base = fresh(request.argument(0), ".key", ".crt");
        List<String> attributes =
                request.arguments().subList(1, request.arguments().size());
        String domain = settings.domain();
        Subject subject =
                attributes.isEmpty() && domain != null ? Subject.of(List.of(domain)) : Subject.parse(attributes);
        Certificates.KeyAndCertificate made = Certificates.selfSigned(subject, Instant.now(), random);
        return Done.of(
                "created key file " + area.store(base + ".key", PemText.write(made.key())),
                "created certificate " + area.store(base + ".crt", PemText.write(made.certificate())));
    }

    private String fresh(String base, String... endings) throws ConsoleException, PkiException {
        for (String ending : endings) {
            files.area().path(base + ending);
            if (files.area().has(base + ending)) {
                throw new ConsoleException(
                        Obstacle.CONFLICT, "there is a file " + base + ending + " already; choose another name");
            }
        }
        return base;
    }

    private Done unlock(Request request) throws PkiException, ConsoleException, IOException {
        PkiFile file = files.find(request.terminal(), request.argument(0));
        String name = LockedKey.unlockedName(file, LockedKey.KEY);
        if (name == null) {
            LockedKey.unlock(file, new char[0]); // throws an exception that describes the actual content
            throw new ConsoleException(file.name() + " is not locked");
        }
        LockedKey.Unlocked unlocked = LockedKey.unlockOpen(file);
        if (unlocked == null) {
            String password = request.secret(PASSWORD_FILE, "password", false);
            unlocked = LockedKey.unlock(file, password.toCharArray());
        }
        List<String> lines = new ArrayList<>();
        keep(lines, "unlocked key file ", name, file, PemText.write(unlocked.key()));
        if (!unlocked.certificates().isEmpty()) {
            keep(
                    lines,
                    "its certificates ",
                    String.valueOf(LockedKey.unlockedName(file, LockedKey.CERTIFICATE)),
                    file,
                    PemText.write(unlocked.certificates().toArray()));
        }
        return Done.of(lines.toArray(String[]::new));
    }

    /**
     * Stores a file. An existing file of that name is kept under another name, because it may be the only copy of a
     * key.
     */
    private void keep(List<String> lines, String what, String name, PkiFile locked, byte[] content)
            throws PkiException {
        FileArea area = files.area();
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

    private List<Held> inspect(Request request) throws PkiException, ConsoleException, IOException {
        PkiFile file = files.find(request.terminal(), request.argument(0));
        List<Held> blocks = new ArrayList<>();
        for (Object object : file.objects()) {
            if (!(object instanceof X509CertificateHolder)) {
                blocks.add(Held.of(object));
            }
        }
        if (blocks.isEmpty()) {
            for (X509Certificate certificate : file.readable()) {
                blocks.add(Held.of(certificate));
            }
        }
        return blocks;
    }

    private Done match(Request request) throws PkiException, ConsoleException, IOException {
        PkiFile key = files.find(request.terminal(), request.argument(0));
        PkiFile certificate = files.find(request.terminal(), request.argument(1));
        IdentityFiles.ofKey(key, certificate, null);
        return Done.of("Key and certificate pair match");
    }

    private Done verify(Request request) throws PkiException, ConsoleException, IOException {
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
        return Done.of("verified " + file.name() + ": "
                + chain.get(0).getSubjectX500Principal().getName());
    }
}
