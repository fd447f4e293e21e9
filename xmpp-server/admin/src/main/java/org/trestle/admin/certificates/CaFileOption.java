package org.trestle.admin.certificates;

import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.pki.CaBundle;
import org.trestle.runtime.shell.ConsoleException;

/** Reads an option that names the CA certificates of an outside service. */
public final class CaFileOption {
    private CaFileOption() {}

    /** Returns the certificates in PEM format, or null if the request lacks the option or its value is {@code none}. */
    public static @Nullable String read(ConsoleRequest request, String flag) throws ConsoleException, IOException {
        String file = request.option(flag);
        return file == null || file.equalsIgnoreCase("none") ? null : CaBundle.read(request, file);
    }
}
