package org.trestle.admin.ssh;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import org.apache.sshd.common.config.keys.AuthorizedKeyEntry;
import org.apache.sshd.common.config.keys.KeyUtils;
import org.apache.sshd.common.config.keys.PublicKeyEntry;
import org.apache.sshd.common.digest.BuiltinDigests;
import org.trestle.admin.capability.SettingType;
import org.trestle.auth.accounts.Operator;
import org.trestle.auth.accounts.OperatorAccountStore;
import org.trestle.auth.accounts.SshAccessStore;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.text.TextDecoder;
import org.trestle.cluster.api.Cluster;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.console.SecretFileParser;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code user ssh} and {@code user key} commands, which manage SSH access and public keys. */
public final class SshCommands {
    private record SshStatus(String state, int port, String fingerprint, List<String> names) {}

    private static final OutputFields<SshStatus> STATUS =
            OutputFields.of(fields -> fields.with("SSH", "state", OutputSchema.TEXT, SshStatus::state)
                    .with("Port", "port", OutputSchema.NUMBER, SshStatus::port)
                    .with("Key of this node", "fingerprint", OutputSchema.TEXT, SshStatus::fingerprint)
                    .with("Accounts", "accounts", OutputSchema.list(OutputSchema.TEXT), SshStatus::names));

    /**
     * An SSH public key, for display.
     *
     * @param line the key in {@code authorized_keys} format
     */
    private record Key(String fingerprint, String kind, String comment, String line) {}

    private static final OutputFields<Key> KEY =
            OutputFields.of(fields -> fields.with("fingerprint", OutputSchema.TEXT, Key::fingerprint)
                    .with("kind", OutputSchema.TEXT, Key::kind)
                    .with("comment", OutputSchema.TEXT, Key::comment));
    private static final OutputFields<List<Key>> KEYS = OutputFields.lines(
            "keys",
            KEY,
            key -> (key.fingerprint() + "  " + key.kind() + "  " + key.comment()).strip(),
            "no public keys; add one with \"user key add <name> <key-file>\"");

    /** The type of a public key in the settings file. */
    public static final SettingType PUBLIC_KEY = SettingType.of(
                    "public key", line -> key(line).line())
            .comparedBy(line -> key(line).fingerprint());

    private final Dependencies dependencies;

    /** The dependencies of the commands. */
    public record Dependencies(
            Cluster cluster, OperatorAccountStore operators, SshAccessStore access, SshListenerStatus place) {}

    public SshCommands(Dependencies dependencies) {
        this.dependencies = dependencies;
    }

    public static List<CommandDefinition<SshCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "user ssh",
                        "",
                        "shows whether SSH is running, this node's host key, and who may log in",
                        STATUS,
                        SshCommands::show),
                CommandDefinition.transaction(
                        "user ssh enable",
                        "<name>",
                        "allows an operator account to log in with SSH on all nodes",
                        (commands, request) -> commands.setAccess(request, true)),
                CommandDefinition.transaction(
                        "user ssh disable",
                        "<name>",
                        "revokes SSH access from an operator account and removes its keys",
                        (commands, request) -> commands.setAccess(request, false)),
                CommandDefinition.transaction(
                        "user key add",
                        "<name> <key-file>…",
                        "adds an SSH public key to an operator account, from a file or as text",
                        SshCommands::add),
                CommandDefinition.transaction(
                        "user key del",
                        "<name> <fingerprint>",
                        "removes an SSH public key from an operator account",
                        SshCommands::del),
                CommandDefinition.readOnly(
                        "user key list",
                        "<name>",
                        "lists the SSH public keys of an operator account",
                        KEYS,
                        SshCommands::list));
    }

    private SshStatus show(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.await(dependencies.cluster(), request);
        return new SshStatus(
                dependencies.place().state(),
                dependencies.place().port(),
                dependencies.place().key().fingerprint(),
                dependencies.access().names());
    }

    private String account(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.await(dependencies.cluster(), request);
        Operator operator = dependencies.operators().find(request.argument(0));
        if (operator == null) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    "there is no operator account " + request.argument(0) + "; to list the accounts, type: user list");
        }
        return operator.name();
    }

    private Confirmation setAccess(ConsoleRequest request, boolean given) throws ConsoleException {
        String name = account(request);
        Await.appliedEverywhere(dependencies.cluster(), dependencies.access().setGranted(name, given));
        return Confirmation.of(name + (given ? " may log in with SSH" : " may not log in with SSH"));
    }

    private Confirmation add(ConsoleRequest request) throws ConsoleException, IOException {
        String name = account(request);
        List<String> words = request.arguments().subList(1, request.arguments().size());
        String text = String.join(" ", words);
        if (words.size() == 1 && text.indexOf(' ') < 0) {
            byte[] file = request.terminal().file(text);
            SecretFileParser.requireSmall(file, "public keys", text);
            text = TextDecoder.decode(file).strip();
            if (text.contains("\0")) {
                throw new ConsoleException("the file is not UTF-8; " + TextDecoder.ADVICE);
            }
        }
        List<String> keys = new ArrayList<>(dependencies.access().keys(name));
        List<String> messages = new ArrayList<>();
        for (String line : text.lines().toList()) {
            if (line.isBlank() || line.startsWith("#")) {
                continue;
            }
            Key key = key(line);
            if (keys.stream().noneMatch(present -> sameKey(present, key.line()))) {
                keys.add(key.line());
            }
            messages.add(name + " may log in with the key " + key.fingerprint());
        }
        if (messages.isEmpty()) {
            throw new ConsoleException("the input contains no public key");
        }
        if (keys.size() > SshAccessStore.MAX_KEYS) {
            throw new ConsoleException("an account can have at most " + SshAccessStore.MAX_KEYS
                    + " keys; list them with \"user key list " + name + "\" and remove one with \"user key del\"");
        }
        Await.appliedEverywhere(dependencies.cluster(), dependencies.access().keys(name, keys));
        return new Confirmation(messages);
    }

    private static boolean sameKey(String one, String other) {
        return one.split(" ")[1].equals(other.split(" ")[1]);
    }

    /** Parses a public key. Options such as {@code command=} are rejected because they would not be enforced. */
    private static Key key(String line) throws ConsoleException {
        if (line.contains("BEGIN SSH2 PUBLIC KEY")) {
            throw new ConsoleException("this key has the format of RFC 4716, which PuTTY saves; "
                    + "\"ssh-keygen -i -f FILE\" prints the line that this command needs");
        }
        if (line.contains("PRIVATE KEY")) {
            throw new ConsoleException(
                    "this is a private key, which must stay secret; use the file that ends with .pub");
        }
        try {
            AuthorizedKeyEntry entry = AuthorizedKeyEntry.parseAuthorizedKeyEntry(line.strip());
            if (entry == null || !entry.getLoginOptions().isEmpty()) {
                throw new ConsoleException("key options are not supported; remove everything before the key type");
            }
            String comment = entry.getComment() == null ? "" : entry.getComment();
            return new Key(
                    KeyUtils.getFingerPrint(BuiltinDigests.sha256, entry.resolvePublicKey(null, null, null)),
                    entry.getKeyType(),
                    comment,
                    (PublicKeyEntry.toString(entry.resolvePublicKey(null, null, null)) + " " + comment).strip());
        } catch (IOException | GeneralSecurityException | IllegalArgumentException unusable) {
            throw new ConsoleException(
                    "\"" + line.strip().split(" ")[0]
                            + " …\" is not an SSH public key; expected a line such as \"ssh-ed25519 AAAA… name\" "
                            + "from a file that ends with .pub",
                    unusable);
        }
    }

    private List<Key> list(ConsoleRequest request) throws ConsoleException {
        List<Key> keys = new ArrayList<>();
        for (String line : dependencies.access().keys(account(request))) {
            keys.add(key(line));
        }
        return keys;
    }

    private Confirmation del(ConsoleRequest request) throws ConsoleException {
        String name = account(request);
        String wanted = request.argument(1);
        List<String> left = new ArrayList<>();
        for (String line : dependencies.access().keys(name)) {
            if (!key(line).fingerprint().equals(wanted)) {
                left.add(line);
            }
        }
        if (left.size() == dependencies.access().keys(name).size()) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    name + " has no key " + wanted + "; \"user key list " + name + "\" shows its keys");
        }
        Await.appliedEverywhere(dependencies.cluster(), dependencies.access().keys(name, left));
        return Confirmation.of("removed the key " + wanted + " from " + name + "'s account");
    }
}
