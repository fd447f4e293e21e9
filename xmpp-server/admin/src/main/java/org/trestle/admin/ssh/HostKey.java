package org.trestle.admin.ssh;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import org.apache.sshd.common.NamedResource;
import org.apache.sshd.common.config.keys.KeyUtils;
import org.apache.sshd.common.config.keys.writer.openssh.OpenSSHKeyPairResourceWriter;
import org.apache.sshd.common.digest.BuiltinDigests;
import org.apache.sshd.common.keyprovider.KeyPairProvider;
import org.apache.sshd.common.util.security.SecurityUtils;
import org.trestle.base.io.DurableFiles;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The node's SSH host key, stored in OpenSSH format as {@code tls/ssh.key} in the data directory. It is independent of
 * the cluster membership, so joining a cluster does not trigger host key warnings in clients.
 */
public final class HostKey {
    private final KeyPair pair;

    private HostKey(KeyPair pair) {
        this.pair = pair;
    }

    /** Loads the host key, generating it if it does not exist. */
    public static HostKey in(Path data) throws ConsoleException {
        Path folder = data.resolve("tls");
        Path file = folder.resolve("ssh.key");
        try {
            if (Files.exists(file)) {
                return new HostKey(read(file));
            }
            KeyPair created = KeyUtils.generateKeyPair(KeyPairProvider.SSH_ED25519, 256);
            ByteArrayOutputStream text = new ByteArrayOutputStream();
            OpenSSHKeyPairResourceWriter.INSTANCE.writePrivateKey(created, "trestle", null, text);
            DurableFiles.createDirectories(
                    folder, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
            DurableFiles.write(file, text.toByteArray());
            return new HostKey(created);
        } catch (IOException | GeneralSecurityException unusable) {
            throw new ConsoleException(
                    "the SSH host key cannot be used: " + file + ": " + unusable.getMessage()
                            + "; move the file away, and the node generates a new key when it starts",
                    unusable);
        }
    }

    private static KeyPair read(Path file) throws IOException, GeneralSecurityException {
        Iterable<KeyPair> pairs = SecurityUtils.loadKeyPairIdentities(
                null, NamedResource.ofName(file.toString()), new ByteArrayInputStream(Files.readAllBytes(file)), null);
        if (pairs == null || !pairs.iterator().hasNext()) {
            throw new IOException("the file contains no private key");
        }
        return pairs.iterator().next();
    }

    KeyPair pair() {
        return pair;
    }

    /** Returns the SHA-256 fingerprint, as clients display it on their first connection. */
    public String fingerprint() {
        return KeyUtils.getFingerPrint(BuiltinDigests.sha256, pair.getPublic());
    }
}
