package org.trestle.store.blob;

import java.io.IOException;

/** A blob was refused because it would use the disk space that is reserved for the node's other data. */
public final class NoSpaceException extends IOException {
    private static final long serialVersionUID = 1L;

    NoSpaceException(String message) {
        super(message);
    }
}
