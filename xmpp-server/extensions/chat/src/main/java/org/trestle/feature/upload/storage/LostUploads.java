package org.trestle.feature.upload.storage;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.FailureCauses;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.store.blob.VerifyingInputStream;

/** Finds the uploaded files of which no intact copy can be read, and remembers them for the alarm. Thread-safe. */
public final class LostUploads {
    private final UploadContentStore contents;

    /** The IDs of the lost files. It has at most one element for each upload record. */
    private final Set<String> ids = ConcurrentHashMap.newKeySet();

    LostUploads(UploadContentStore contents) {
        this.contents = contents;
    }

    /** Opens a copy of a file after reading it once to verify its checksum. Tries every location. Blocks. */
    public InputStream openIntactCopy(UploadRecord upload, UploadRecord.Stored file) throws IOException {
        return new VerifyingInputStream(findIntactCopy(upload, file).open(0), upload.size(), file.sha256());
    }

    private UploadContentStore.Source findIntactCopy(UploadRecord upload, UploadRecord.Stored file) throws IOException {
        boolean wasUnreachable = mayBeUnreachable(file);
        Set<String> reasons = new LinkedHashSet<>();
        for (UploadContentStore.Source source : contents.sources(upload, file)) {
            try (InputStream content = new VerifyingInputStream(source.open(0), upload.size(), file.sha256())) {
                content.transferTo(OutputStream.nullOutputStream());
                ids.remove(upload.id());
                return source;
            } catch (IOException unusable) {
                reasons.add(FailureCauses.describe(unusable));
            }
        }
        if (wasUnreachable || mayBeUnreachable(file)) {
            ids.remove(upload.id());
        } else {
            ids.add(upload.id());
        }
        throw new IOException(String.join("; ", reasons));
    }

    /** Returns whether a node that cannot be asked now, or a bucket that is unavailable, may still have a copy. */
    private boolean mayBeUnreachable(UploadRecord.Stored file) {
        // A node gets a new ID when it rejoins, so any node may have the copy of a holder that is no longer a member.
        boolean hasUnknownHolder = !contents.members().containsAll(file.holders());
        return !contents.cluster.serving()
                || (file.inS3() && contents.bucket.failure() != null)
                || awaitsFormerMembers()
                || contents.cluster.members().servers().stream()
                        .anyMatch(peer -> !(peer.up() && peer.voting())
                                && (hasUnknownHolder || file.holders().contains(peer.id())));
    }

    /** Returns whether a node that had files before a takeover may still rejoin. */
    public boolean awaitsFormerMembers() {
        return contents.cluster.formerMembers().stream()
                .anyMatch(former -> !former.placement().witness() && !former.givenUp());
    }

    /** Reads a whole file. Returns why no intact copy can be read now, or null if one can. Blocks. */
    public @Nullable String check(UploadRecord upload) {
        UploadRecord.Stored file = upload.stored();
        try {
            if (file != null) {
                findIntactCopy(upload, file);
            }
            return null;
        } catch (IOException unreadable) {
            return FailureCauses.describe(unreadable);
        }
    }

    /**
     * Like {@link #check}, but reads only the last byte of a file that is not known to be damaged. Blocks.
     */
    public @Nullable String probe(UploadRecord upload) {
        UploadRecord.Stored file = upload.stored();
        if (file == null || ids.contains(upload.id()) || contents.suspects.contains(upload.id())) {
            return check(upload);
        }
        try (InputStream content = contents.open(upload, file, upload.size() - 1)) {
            content.transferTo(OutputStream.nullOutputStream());
            return null;
        } catch (IOException unreadable) {
            return check(upload);
        }
    }

    /** Forgets the files that have been deleted, or that can be read again. Blocks. */
    void recheck() {
        for (String id : List.copyOf(ids)) {
            UploadRecord upload = contents.store.get(id);
            if (upload == null || check(upload) == null) {
                ids.remove(id);
            }
        }
    }

    /** Returns the number of existing files that this node has found to be lost. */
    public long count() {
        return ids.stream().filter(id -> contents.store.get(id) != null).count();
    }
}
