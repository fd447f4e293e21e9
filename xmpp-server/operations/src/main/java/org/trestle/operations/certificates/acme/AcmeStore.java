package org.trestle.operations.certificates.acme;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.net.ServerIdentity;
import org.trestle.net.SubjectAltNames;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.pki.PkiFile;
import org.trestle.runtime.pki.TlsIdentityFileReader;

/** Stores the ACME account, the certificate and the status of the last order in the replicated state. Thread-safe. */
public final class AcmeStore {
    private static final String TABLE = ".acme";
    private static final String ACCOUNT = "account";
    private static final String CERTIFICATE = "certificate";
    private static final String ORDER = "order";
    private static final String FINALIZED = "finalized";

    /**
     * The encoding of the stored rows. New fields can be appended without a new version number, because earlier
     * releases ignore trailing fields.
     */
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    private final Tables tables;

    /**
     * An account at a CA.
     *
     * @param directory the URL of the CA's directory
     * @param location the URL of the account
     */
    record Account(String directory, String location, KeyPair key) {}

    /**
     * Records how a certificate was ordered.
     *
     * @param names the DNS names that were requested; the CA may have added others to the certificate
     * @param options the {@linkplain AcmeConfig#fingerprint fingerprint} of the ordering node's ACME options; empty if
     *     unknown
     */
    record Origin(String directory, List<String> names, String options, Instant obtained) {}

    /** The cluster's current certificate. */
    record Issued(X509Certificate certificate, Origin origin) {}

    /**
     * An ACME order whose certificate has been requested but not yet downloaded. Any node can complete the order.
     *
     * @param location the URL of the order
     * @param key the key pair for the requested certificate
     */
    record FinalizedOrder(String directory, String location, List<String> names, KeyPair key, Instant at) {}

    /**
     * The stored private key and certificate chain. {@code origin} records how the certificate was ordered; it is null
     * in rows that earlier releases wrote.
     */
    @SuppressWarnings("ArrayRecordComponent") // equals() is never called, so array components are harmless.
    private record CertificateRow(
            byte[] key, byte[] chain, @Nullable Origin origin) {
        static CertificateRow decode(Row row) {
            return FORMAT.read(
                    row.value(),
                    in -> new CertificateRow(
                            VersionedEncoding.bytes(in),
                            VersionedEncoding.bytes(in),
                            in.available() == 0
                                    ? null
                                    : new Origin(
                                            in.readUTF(),
                                            readNames(in),
                                            VersionedEncoding.longText(in),
                                            Instant.ofEpochMilli(in.readLong()))));
        }

        byte[] encode() {
            return FORMAT.write(out -> {
                VersionedEncoding.bytes(out, key);
                VersionedEncoding.bytes(out, chain);
                if (origin != null) {
                    out.writeUTF(origin.directory());
                    VersionedEncoding.longText(out, String.join(" ", origin.names()));
                    VersionedEncoding.longText(out, origin.options());
                    out.writeLong(origin.obtained().toEpochMilli());
                }
            });
        }

        ServerIdentity identity(Instant now) throws PkiException {
            return TlsIdentityFileReader.read(new PkiFile("acme.key", key), new PkiFile("acme.crt", chain), null, now);
        }
    }

    /**
     * The status of the latest certificate order.
     *
     * @param by the node that performs the order
     * @param until the time at which that node's exclusive right to perform the order expires
     * @param failures the number of consecutive failures
     * @param next the earliest time of the next attempt
     * @param problem the CA's error message, or empty if there was no failure
     * @param plan the {@linkplain OrderPlan#fingerprint fingerprint} of the certificate request to which the failures
     *     apply
     */
    record OrderStatus(
            String by,
            Instant until,
            int failures,
            Instant next,
            String problem,
            String remedy,
            String plan,
            long version) {
        static final OrderStatus NONE = new OrderStatus("", Instant.EPOCH, 0, Instant.EPOCH, "", "", "", Change.ABSENT);
    }

    public AcmeStore(Tables tables) {
        this.tables = tables;
    }

    /**
     * Calls {@code changed} whenever a new certificate is stored. It runs on the state machine thread and must not
     * block.
     */
    ListenerRegistration watch(Runnable changed) {
        BiConsumer<@Nullable Row, @Nullable Row> listener = (before, after) -> {
            if (after != null && after.key().equals(CERTIFICATE)) {
                changed.run();
            }
        };
        return tables.watch(TABLE, listener);
    }

    /** Returns the most recently issued certificate, or null if there is none. */
    public @Nullable ServerIdentity identity(Instant now) throws PkiException {
        Row row = tables.get(TABLE, CERTIFICATE);
        return row == null ? null : CertificateRow.decode(row).identity(now);
    }

    /**
     * Returns the most recently issued certificate and the record of how it was ordered, or null if there is no
     * certificate.
     */
    @Nullable
    Issued issued(Instant now) throws PkiException {
        Row row = tables.get(TABLE, CERTIFICATE);
        if (row == null) {
            return null;
        }
        CertificateRow stored = CertificateRow.decode(row);
        X509Certificate certificate = stored.identity(now).certificate();
        Origin origin = stored.origin();
        if (origin == null) {
            // Earlier releases did not record how the certificate was ordered. Reconstruct that record from the
            // certificate and from the stored ACME account, which placed the order.
            Account account = account();
            origin = new Origin(
                    account == null ? "" : account.directory(),
                    SubjectAltNames.of(certificate).stream()
                            .map(SubjectAltNames::ascii)
                            .toList(),
                    "",
                    certificate.getNotBefore().toInstant());
        }
        return new Issued(certificate, origin);
    }

    /** Stores a certificate and removes its finalized order. */
    CompletionStage<Tables.Outcome> storeCertificate(byte[] key, byte[] chain, Origin origin) {
        return tables.commit(Change.of()
                .put(TABLE, CERTIFICATE, new CertificateRow(key, chain, origin).encode())
                .delete(TABLE, FINALIZED)
                .build());
    }

    /** Returns the order whose certificate has not been downloaded, or null if there is none. */
    @Nullable
    FinalizedOrder finalized() {
        Row row = tables.get(TABLE, FINALIZED);
        return row == null
                ? null
                : FORMAT.read(
                        row.value(),
                        in -> new FinalizedOrder(
                                in.readUTF(),
                                in.readUTF(),
                                readNames(in),
                                key(in),
                                Instant.ofEpochMilli(in.readLong())));
    }

    CompletionStage<Tables.Outcome> finalized(FinalizedOrder order) {
        return tables.commit(Change.of()
                .put(TABLE, FINALIZED, FORMAT.write(out -> {
                    out.writeUTF(order.directory());
                    out.writeUTF(order.location());
                    VersionedEncoding.longText(out, String.join(" ", order.names()));
                    writeKey(out, order.key());
                    out.writeLong(order.at().toEpochMilli());
                }))
                .build());
    }

    CompletionStage<Tables.Outcome> deleteFinalized() {
        return tables.commit(Change.of().delete(TABLE, FINALIZED).build());
    }

    /** Removes the order status, which releases the claim on the order. */
    CompletionStage<Tables.Outcome> clearOrder() {
        return tables.commit(Change.of().delete(TABLE, ORDER).build());
    }

    /** Returns the account at this CA, or null if there is none. */
    @Nullable
    Account account(String directory) {
        Account account = account();
        return account == null || !account.directory().equals(directory) ? null : account;
    }

    private @Nullable Account account() {
        Row row = tables.get(TABLE, ACCOUNT);
        return row == null ? null : FORMAT.read(row.value(), in -> new Account(in.readUTF(), in.readUTF(), key(in)));
    }

    /**
     * Replaces the stored ACME account.
     *
     * <p>For a certificate from an earlier release, only the old account shows which CA issued it (see
     * {@link #issued}). The same change therefore stores this information in the certificate's {@link Origin}.
     */
    CompletionStage<Tables.Outcome> account(Account account, Instant now) throws PkiException {
        Change.Builder change = Change.of().put(TABLE, ACCOUNT, FORMAT.write(out -> {
            out.writeUTF(account.directory());
            out.writeUTF(account.location());
            writeKey(out, account.key());
        }));
        Row row = tables.get(TABLE, CERTIFICATE);
        CertificateRow stored = row == null ? null : CertificateRow.decode(row);
        Issued issued = issued(now);
        if (stored != null && stored.origin() == null && issued != null) {
            change.put(TABLE, CERTIFICATE, new CertificateRow(stored.key(), stored.chain(), issued.origin()).encode());
        }
        return tables.commit(change.build());
    }

    private static void writeKey(DataOutputStream out, KeyPair key) throws IOException {
        VersionedEncoding.bytes(out, key.getPrivate().getEncoded());
        VersionedEncoding.bytes(out, key.getPublic().getEncoded());
    }

    private static KeyPair key(DataInputStream in) throws IOException {
        try {
            KeyFactory keys = KeyFactory.getInstance("EC");
            PrivateKey secret = keys.generatePrivate(new PKCS8EncodedKeySpec(VersionedEncoding.bytes(in)));
            return new KeyPair(keys.generatePublic(new X509EncodedKeySpec(VersionedEncoding.bytes(in))), secret);
        } catch (GeneralSecurityException damaged) {
            throw new IOException("the stored ACME key is invalid", damaged);
        }
    }

    OrderStatus progress() {
        Row row = tables.get(TABLE, ORDER);
        return row == null
                ? OrderStatus.NONE
                : FORMAT.read(
                        row.value(),
                        in -> new OrderStatus(
                                in.readUTF(),
                                Instant.ofEpochMilli(in.readLong()),
                                in.readInt(),
                                Instant.ofEpochMilli(in.readLong()),
                                VersionedEncoding.longText(in),
                                VersionedEncoding.longText(in),
                                in.available() == 0 ? "" : VersionedEncoding.longText(in),
                                row.version()));
    }

    /**
     * Stores the order status, unless the stored status has changed since it was read. This ensures that only one node
     * starts an order.
     */
    CompletionStage<Tables.Outcome> progress(OrderStatus progress) {
        return tables.commit(Change.of()
                .put(
                        TABLE,
                        ORDER,
                        FORMAT.write(out -> {
                            out.writeUTF(progress.by());
                            out.writeLong(progress.until().toEpochMilli());
                            out.writeInt(progress.failures());
                            out.writeLong(progress.next().toEpochMilli());
                            VersionedEncoding.longText(out, progress.problem());
                            VersionedEncoding.longText(out, progress.remedy());
                            VersionedEncoding.longText(out, progress.plan());
                        }),
                        progress.version())
                .build());
    }

    private static List<String> readNames(DataInputStream in) throws IOException {
        return List.of(VersionedEncoding.longText(in).split(" "));
    }
}
