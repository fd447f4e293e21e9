package org.trestle.store.blob;

import java.io.IOException;

/** The content of a blob differs from what was stored. */
public final class ChecksumException extends IOException {
    private static final long serialVersionUID = 1L;

    ChecksumException() {
        super("the content does not match its checksum");
    }
}
