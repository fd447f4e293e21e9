package org.trestle.edge;

import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.Digests;
import org.trestle.base.io.DurableFiles;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.edge.forward.ServedCluster;
import org.trestle.edge.protocol.EnrollmentToken;
import org.trestle.edge.protocol.TunnelIdentity;

/**
 * The data directory of an edge. It contains the edge's own key, the fingerprint of the cluster that may use the edge, and the IDs of its nodes. It
 * contains no secret of that cluster. All methods block.
 */
public final class EdgeDataDirectory {
    /** The time within which an enrollment token from {@code trestle edge init} must be used. */
    public static final Duration TOKEN_LIFETIME = Duration.ofHours(24);

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    private final Path identityFile;
    private final Path enrollmentFile;
    private final Path servedFile;

    /**
     * The state of this edge's enrollment in a cluster. The enrollment token stays valid until the cluster opens its
     * first control connection, so that an interrupted {@code edge add} command can be repeated.
     *
     * @param secretHash the SHA-256 of the token's secret; empty once the token has been used
     * @param cluster the fingerprint of the cluster's certificate; empty until a cluster has presented the token
     */
    record Enrollment(String secretHash, Instant expires, String cluster) {
        static final Enrollment NONE = new Enrollment("", Instant.EPOCH, "");

        boolean isComplete() {
            return secretHash.isEmpty() && !cluster.isEmpty();
        }
    }

    public EdgeDataDirectory(Path directory) {
        this.identityFile = directory.resolve("identity");
        this.enrollmentFile = directory.resolve("enrollment");
        this.servedFile = directory.resolve("served-cluster");
    }

    /** Returns whether a cluster has enrolled this edge. */
    public boolean isEnrolled() throws IOException {
        return enrollment().isComplete();
    }

    /**
     * Creates the edge's key if there is none, and returns a new enrollment token. Any earlier token becomes invalid,
     * and a previously enrolled cluster loses its access.
     */
    public EnrollmentToken initialize(Instant now, SecureRandom random) throws IOException {
        if (!Files.exists(identityFile)) {
            DurableFiles.createDirectories(
                    identityFile.resolveSibling(""),
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
            DurableFiles.write(identityFile, FORMAT.write(TunnelIdentity.create("trestle-edge", random)::write));
        }
        EnrollmentToken token = EnrollmentToken.create(identity().fingerprint(), random);
        save(new Enrollment(hash(token.secret()), now.plus(TOKEN_LIFETIME), ""));
        return token;
    }

    TunnelIdentity identity() throws IOException {
        if (!Files.exists(identityFile)) {
            throw new IOException(identityFile + " does not exist; create it with \"trestle edge init\"");
        }
        return read(identityFile, TunnelIdentity::read);
    }

    Enrollment enrollment() throws IOException {
        return Files.exists(enrollmentFile)
                ? read(
                        enrollmentFile,
                        in -> new Enrollment(in.readUTF(), Instant.ofEpochSecond(in.readLong()), in.readUTF()))
                : Enrollment.NONE;
    }

    void save(Enrollment enrollment) throws IOException {
        DurableFiles.write(enrollmentFile, FORMAT.write(out -> {
            out.writeUTF(enrollment.secretHash());
            out.writeLong(enrollment.expires().getEpochSecond());
            out.writeUTF(enrollment.cluster());
        }));
    }

    @Nullable
    ServedCluster served() throws IOException {
        return Files.exists(servedFile)
                ? read(servedFile, in -> new ServedCluster(in.readUTF(), Set.copyOf(readIds(in)), readIds(in)))
                : null;
    }

    void save(ServedCluster served) throws IOException {
        DurableFiles.write(servedFile, FORMAT.write(out -> {
            out.writeUTF(served.fingerprint());
            for (Collection<String> ids : List.of(served.members(), served.copies())) {
                out.writeInt(ids.size());
                for (String id : ids) {
                    out.writeUTF(id);
                }
            }
        }));
    }

    private static List<String> readIds(DataInputStream in) throws IOException {
        List<String> ids = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            ids.add(in.readUTF());
        }
        return ids;
    }

    private static <T> T read(Path file, VersionedEncoding.Reader<T> fields) throws IOException {
        try {
            return FORMAT.read(Files.readAllBytes(file), fields);
        } catch (AccessDeniedException denied) {
            throw new IOException(
                    file + " cannot be read: permission denied; run this as the user that owns the file", denied);
        } catch (UnreadableDataException damaged) {
            throw new IOException(
                    damaged.about(file.toString())
                            + "; move the file aside, and enroll the edge again with \"trestle edge init --reset\"",
                    damaged);
        }
    }

    static String hash(String secret) {
        return Digests.sha256Hex(secret);
    }
}
