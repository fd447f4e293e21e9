package org.trestle.auth.ldap;

import com.unboundid.ldap.sdk.LDAPException;
import java.net.UnknownHostException;
import java.util.Objects;

/** A request to the LDAP directory failed. The message names the cause and never contains a password. */
public final class LdapFailure extends Exception {
    private static final long serialVersionUID = 1L;
    private static final int MAX_DETAIL_CHARS = 300;

    private final LdapLoginStep step;

    LdapFailure(LdapLoginStep step, String message) {
        super(message);
        this.step = step;
    }

    /** Creates a failure from what was attempted and the library's exception. */
    LdapFailure(LdapLoginStep step, String attempt, LDAPException cause) {
        this(step, attempt + ": " + describe(cause));
    }

    public LdapLoginStep step() {
        return step;
    }

    public String description() {
        return String.valueOf(getMessage());
    }

    /** Returns the result code with the server's diagnostic, or the innermost cause of a local error. */
    static String describe(LDAPException failure) {
        Throwable root = failure;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        String text;
        if (root instanceof UnknownHostException) {
            text = "the host name is unknown";
        } else if (root instanceof LDAPException result) {
            String diagnostic = result.getDiagnosticMessage();
            text = result.getResultCode().getName() + (diagnostic == null ? "" : " (" + diagnostic.strip() + ")");
        } else {
            text = Objects.requireNonNullElse(root.getMessage(), root.getClass().getSimpleName());
        }
        return text.substring(0, Math.min(text.length(), MAX_DETAIL_CHARS)).replaceAll("\\p{C}", " ");
    }
}
