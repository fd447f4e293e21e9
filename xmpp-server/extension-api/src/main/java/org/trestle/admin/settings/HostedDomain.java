package org.trestle.admin.settings;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;

/**
 * A domain that the cluster serves.
 *
 * @param name the domain in canonical form
 * @param identity the domain's own key and certificate, or null if it uses the node's certificate
 */
public record HostedDomain(String name, @Nullable Identity identity) {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** The name of a file as the operator gave it, and its PEM content. */
    public record NamedPem(String name, String pem) {
        @Override
        public String toString() {
            return "NamedPem[" + name + "]";
        }
    }

    /** A private key, its certificate, and the intermediate certificates. */
    public record Identity(
            NamedPem key, NamedPem certificate, @Nullable NamedPem bundle) {}

    /** Returns the value of the domain's row. */
    public byte[] encode() {
        return FORMAT.write(out -> {
            out.writeBoolean(identity != null);
            if (identity != null) {
                write(out, identity.key());
                write(out, identity.certificate());
                out.writeBoolean(identity.bundle() != null);
                if (identity.bundle() != null) {
                    write(out, identity.bundle());
                }
            }
        });
    }

    /**
     * Decodes a row of the domains table. If a newer software version wrote the row in an unknown format, returns the
     * domain without its certificate.
     */
    public static HostedDomain decode(String name, byte[] value) {
        try {
            return FORMAT.read(value, in -> new HostedDomain(name, in.readBoolean() ? identity(in) : null));
        } catch (UnreadableDataException unreadable) {
            if (unreadable.isNewer()) {
                return new HostedDomain(name, null);
            }
            throw new IllegalStateException(unreadable.about("the row of the domain " + name), unreadable);
        }
    }

    private static Identity identity(DataInputStream in) throws IOException {
        return new Identity(read(in), read(in), in.readBoolean() ? read(in) : null);
    }

    private static void write(DataOutputStream out, NamedPem file) throws IOException {
        out.writeUTF(file.name());
        VersionedEncoding.longText(out, file.pem());
    }

    private static NamedPem read(DataInputStream in) throws IOException {
        return new NamedPem(in.readUTF(), VersionedEncoding.longText(in));
    }
}
