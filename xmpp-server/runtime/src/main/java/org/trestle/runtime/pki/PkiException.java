package org.trestle.runtime.pki;

/** Signals an unusable key, certificate or file. The message names it and states the reason and the remedy. */
public final class PkiException extends Exception {
    private static final long serialVersionUID = 1L;

    public PkiException(String message) {
        super(message);
    }

    public PkiException(String message, Throwable cause) {
        super(message, cause);
    }
}
