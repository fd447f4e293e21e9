package org.trestle.migration.source;

import java.io.IOException;

/** The input cannot be read beyond some position. */
public final class DamagedInputException extends IOException {
    private static final long serialVersionUID = 1L;

    public DamagedInputException(String file, long line, long column, String cause) {
        this(file + ", line " + line + ", column " + column, cause);
    }

    DamagedInputException(String place, String cause) {
        super(place + ": " + cause);
    }
}
