package org.trestle.runtime.console;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.trestle.net.RemoteServerTrustManager;
import org.trestle.runtime.shell.ConsoleException;

/** Reads the CA certificates that an operator passes to a command for verifying a server. */
public final class CaBundle {
    private static final int MAX_CHARS = 256 * 1024;
    private static final Pattern CERTIFICATE =
            Pattern.compile("-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\\s]+-----END CERTIFICATE-----");

    private CaBundle() {}

    /** Returns the PEM certificates in an operator's file, without any private key or other text that it contains. */
    public static String read(ConsoleRequest request, String file) throws ConsoleException, IOException {
        String text = new String(request.terminal().file(file), StandardCharsets.ISO_8859_1).replace("\0", "");
        String pem = CERTIFICATE
                .matcher(text)
                .results()
                .map(match -> match.group() + "\n")
                .collect(Collectors.joining());
        if (pem.isEmpty() || pem.length() > MAX_CHARS) {
            throw new ConsoleException(file + " must contain certificates in PEM format, at most 256 KiB of them");
        }
        try {
            RemoteServerTrustManager.certificates(pem);
        } catch (GeneralSecurityException unreadable) {
            throw new ConsoleException(
                    file + " contains a damaged certificate: " + unreadable.getMessage(), unreadable);
        }
        return pem;
    }
}
