package org.trestle.operations.diagnostics.alarms.notify;

import jakarta.mail.AuthenticationFailedException;
import jakarta.mail.MessagingException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLException;
import org.eclipse.angus.mail.smtp.SMTPAddressFailedException;
import org.trestle.net.RemoteServerTrustManager;
import org.trestle.operations.diagnostics.alarms.notify.NotificationConfig.Mail;
import org.trestle.operations.diagnostics.alarms.notify.NotificationConfig.Security;

/** Explains an SMTP failure and names the option that fixes it. */
final class SmtpErrors {
    private static final String OPTION = "trestle.alarms.mail.";

    private SmtpErrors() {}

    /** Lists the recipients that the server refused, each with its response. The text is empty if there are none. */
    static String refusedRecipients(MessagingException refused) {
        List<String> refusals = new ArrayList<>();
        for (Throwable cause = refused; cause != null; cause = cause.getCause()) {
            if (cause instanceof SMTPAddressFailedException recipient) {
                refusals.add(recipient.getAddress() + " ("
                        + String.valueOf(recipient.getMessage()).strip() + ")");
            }
        }
        return refusals.isEmpty()
                ? ""
                : "the server refuses " + String.join(", ", refusals) + "; check " + OPTION + "to";
    }

    @SuppressWarnings("ReferenceEquality")
    static String describe(MessagingException refused, Mail config) {
        String certificate = RemoteServerTrustManager.explanation(refused);
        if (certificate != null) {
            return certificate;
        }
        String message = String.valueOf(refused.getMessage()).strip();
        Throwable cause = refused;
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        if (cause instanceof UnknownHostException) {
            return "the host name cannot be resolved";
        }
        if (cause instanceof ConnectException) {
            return "cannot connect to the server";
        }
        if (cause instanceof SSLException && config.security() == Security.TLS) {
            return "the server does not support implicit TLS (" + cause.getMessage()
                    + "); if it supports STARTTLS, set " + OPTION + "security = starttls";
        }
        if (cause instanceof SocketTimeoutException && config.security() != Security.TLS) {
            return "the server does not respond; if it requires implicit TLS, as on port 465, set " + OPTION
                    + "security = tls";
        }
        if (refused instanceof AuthenticationFailedException) {
            return "the server refuses the login: " + message + "; check " + OPTION + "user and the file named by "
                    + OPTION + "password-file";
        }
        if (message.startsWith("STARTTLS is required")) {
            return "the server does not support STARTTLS; set " + OPTION
                    + "security = tls if it supports implicit TLS, or none to send mail unencrypted";
        }
        // 530 means that STARTTLS (RFC 3207 section 4) or authentication (RFC 4954 section 6) is required.
        if (message.startsWith("530")) {
            return message + ": set " + OPTION
                    + (config.security() == Security.NONE
                            ? "security = starttls"
                            : "user and " + OPTION + "password-file");
        }
        if (cause instanceof SMTPAddressFailedException) {
            return refusedRecipients(refused);
        }
        return cause == refused ? message : message + ": " + cause.getMessage();
    }
}
