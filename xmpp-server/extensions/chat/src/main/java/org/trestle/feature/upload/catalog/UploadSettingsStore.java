package org.trestle.feature.upload.catalog;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.runtime.console.DataLoss;
import org.trestle.store.blob.S3CredentialSource;
import org.trestle.store.blob.S3Location;
import org.trestle.store.replica.StoreLimits;

/** Stores the upload policy and the S3 bucket settings in the replicated state. Thread-safe. */
public final class UploadSettingsStore {
    private static final String POLICY_TABLE = "upload-policy";
    private static final String BUCKET_TABLE = "upload-bucket";
    private static final String KEY = "settings";
    private static final String OWNERS_KEY = "owners";
    private static final VersionedEncoding BUCKET_FORMAT = new VersionedEncoding(1);

    private final Tables tables;

    /**
     * The configured S3 bucket.
     *
     * @param enabled true if uploaded files are moved to the bucket; false if they are moved back to the nodes' disks
     */
    public record Bucket(S3Location location, boolean enabled) {}

    public UploadSettingsStore(Tables tables) {
        this.tables = tables;
    }

    public UploadPolicy policy() {
        return policyUnder(StoreLimits.of(tables));
    }

    /** Returns the policy that is in force while the store has these limits. */
    public UploadPolicy policyUnder(StoreLimits limits) {
        Row row = tables.get(POLICY_TABLE, KEY);
        return row == null ? UploadPolicy.DEFAULT.under(limits) : UploadPolicy.decode(row.value(), limits);
    }

    /** Returns the policy that is in force after a write to the replicated tables, or null if it cannot change the policy. */
    public @Nullable UploadPolicy policyAfter(Change.Op write) {
        if (!write.table().equals(POLICY_TABLE) || !write.key().equals(KEY)) {
            StoreLimits limits = StoreLimits.after(write);
            return limits == null ? null : policyUnder(limits);
        }
        StoreLimits limits = StoreLimits.of(tables);
        return write.delete() ? UploadPolicy.DEFAULT.under(limits) : UploadPolicy.decode(write.value(), limits);
    }

    /** Returns the files that another policy would delete at once, and that the present one keeps. */
    public DataLoss lossUnder(UploadPolicy other, Instant now) {
        UploadPolicy present = policy();
        return UploadStore.lossOf(tables.rows(UploadStore.TABLE).stream()
                .flatMap(row -> Stream.ofNullable(UploadStore.decode(row)))
                .filter(upload -> upload.expiry(other).isBefore(now)
                        && !upload.expiry(present).isBefore(now)));
    }

    public CompletionStage<Tables.Outcome> save(UploadPolicy policy) {
        return tables.commit(Change.of().put(POLICY_TABLE, KEY, policy.encode()).build());
    }

    public @Nullable Bucket bucket() {
        Row row = tables.get(BUCKET_TABLE, KEY);
        return row == null ? null : BUCKET_FORMAT.read(row.value(), UploadSettingsStore::readBucket);
    }

    private static Bucket readBucket(DataInputStream in) throws IOException {
        S3Location location = new S3Location(
                in.readUTF(), in.readUTF(), in.readUTF(), in.readUTF(), in.readUTF(), VersionedEncoding.longText(in));
        boolean enabled = in.readBoolean();
        if (in.available() > 0) {
            S3CredentialSource source = S3CredentialSource.of(in.readUTF());
            location = source == S3CredentialSource.KEYS
                    ? location.withKeys(location.accessKey(), location.secretKey(), in.readUTF())
                    : location.withSource(source);
        }
        return new Bucket(location, enabled);
    }

    /** Saves the bucket. Enabling it also makes this cluster its {@linkplain #ownsBucket owner}. */
    public CompletionStage<Tables.Outcome> save(Bucket bucket) {
        S3Location location = bucket.location();
        byte[] value = BUCKET_FORMAT.write(out -> {
            for (String field : List.of(
                    location.endpoint(),
                    location.prefix(),
                    location.region(),
                    location.accessKey(),
                    location.secretKey())) {
                out.writeUTF(field);
            }
            VersionedEncoding.longText(out, location.trust());
            out.writeBoolean(bucket.enabled());
            if (!location.hasPermanentKeys()) {
                out.writeUTF(location.source().id());
                out.writeUTF(location.sessionToken());
            }
        });
        Change.Builder change = Change.of().put(BUCKET_TABLE, KEY, value);
        return tables.commit((bucket.enabled() ? change.delete(BUCKET_TABLE, OWNERS_KEY) : change).build());
    }

    /**
     * Returns whether this cluster may delete objects from the S3 bucket. It may if one of {@code members} is recorded
     * as an owner of the bucket, or if no owners are recorded.
     *
     * <p>The check protects the original cluster's files from a cluster that was restored from its backup, and from a
     * node that has left it. Both have the same bucket settings as the original cluster, but new node IDs.
     */
    public boolean ownsBucket(List<NodeId> members) {
        Row row = tables.get(BUCKET_TABLE, OWNERS_KEY);
        return row == null || members.stream().map(NodeId::value).anyMatch(new String(row.value(), UTF_8)::contains);
    }

    /**
     * Updates the recorded owners of the S3 bucket to the current members. Does nothing if this cluster does not own
     * the bucket, or if the record is current.
     */
    public CompletionStage<?> recordOwners(List<NodeId> members) {
        Row row = tables.get(BUCKET_TABLE, OWNERS_KEY);
        byte[] value = members.stream().sorted().toList().toString().getBytes(UTF_8);
        return bucket() == null || !ownsBucket(members) || (row != null && Arrays.equals(row.value(), value))
                ? CompletableFuture.completedFuture(null)
                : tables.commit(Change.of()
                        .put(BUCKET_TABLE, OWNERS_KEY, value, row == null ? Change.ABSENT : row.version())
                        .build());
    }

    public CompletionStage<Tables.Outcome> removeBucket() {
        return tables.commit(Change.of()
                .delete(BUCKET_TABLE, KEY)
                .delete(BUCKET_TABLE, OWNERS_KEY)
                .build());
    }

    /** Returns the secrets that support bundles must not contain. */
    public List<String> secrets() {
        Bucket bucket = bucket();
        return bucket == null
                ? List.of()
                : Stream.of(bucket.location().secretKey(), bucket.location().sessionToken())
                        .filter(secret -> !secret.isEmpty())
                        .toList();
    }

    /** Calls {@code changed}, which must not block, after each change. */
    public ListenerRegistration onChange(Runnable changed) {
        ListenerRegistration policy = tables.watch(POLICY_TABLE, (before, after) -> changed.run());
        ListenerRegistration bucket = tables.watch(BUCKET_TABLE, (before, after) -> changed.run());
        return () -> {
            policy.close();
            bucket.close();
        };
    }
}
