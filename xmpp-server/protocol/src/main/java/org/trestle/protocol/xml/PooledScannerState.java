package org.trestle.protocol.xml;

import io.netty.util.concurrent.FastThreadLocal;
import org.jspecify.annotations.Nullable;

/**
 * The state that a {@link TopLevelElementScanner} needs only while it is inside an element. Most streams are idle between
 * elements at any moment, so a scanner borrows a workspace from its thread instead of keeping its own.
 */
record PooledScannerState(RawTag tag, OpenElementStack open, ChildTagIndex firstTags, DistinctNameLimiter names) {
    private static final FastThreadLocal<Spare> SPARE = new FastThreadLocal<>() {
        @Override
        protected Spare initialValue() {
            return new Spare();
        }
    };

    private static final class Spare {
        @Nullable
        PooledScannerState workspace;
    }

    /** Returns an empty workspace, which belongs to the caller until it calls {@link #release}. */
    static PooledScannerState borrow(XmlLimits limits) {
        Spare spare = SPARE.get();
        PooledScannerState workspace = spare.workspace;
        if (workspace == null) {
            return new PooledScannerState(
                    new RawTag(limits), new OpenElementStack(), new ChildTagIndex(), new DistinctNameLimiter());
        }
        spare.workspace = null;
        workspace.tag.withLimits(limits);
        return workspace;
    }

    /** Clears the workspace and stores it, so that the next scanner on this thread can reuse it. */
    void release() {
        tag.releaseBuffer();
        open.clear();
        firstTags.clear();
        names.clear();
        SPARE.get().workspace = this;
    }
}
