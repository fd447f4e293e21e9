package org.trestle.runtime.pki;

import java.io.IOException;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.shell.ConsoleException;

/** Reads the CA certificates that an operator passes to a command for verifying a server. */
public final class CaBundle {
    private CaBundle() {}

    /** Returns the certificates of an operator's file in PEM format. */
    public static String read(ConsoleRequest request, String file) throws ConsoleException, IOException {
        try {
            return new PkiFile(file, request.terminal().file(file)).certificatesAsPem();
        } catch (PkiException unusable) {
            throw new ConsoleException(String.valueOf(unusable.getMessage()), unusable);
        }
    }
}
