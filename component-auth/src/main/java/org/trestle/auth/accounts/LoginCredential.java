package org.trestle.auth.accounts;

/**
 * Identifies the login from which a stream, a session, a push registration or an upload slot was derived. Each of these
 * keeps the value, and ends when {@link CredentialRevocations#isRevoked} returns true for it. The value is not secret.
 *
 * @param login a random ID of the login, or empty if an earlier release handled the login
 * @param device the name of the client installation, or empty while it is not known
 * @param generation the number of revocations that the account had at the time of the login
 * @param devicePassword the ID of the device password from which the login derives, directly or through FAST tokens; or empty
 */
public record LoginCredential(String login, String device, long generation, String devicePassword) {
    /** Stands in for a login that an earlier release handled. Any revocation of the whole account covers it. */
    public static final LoginCredential UNRECORDED = new LoginCredential("", "", 0);

    /** Creates the credential of a login without a device password. */
    public LoginCredential(String login, String device, long generation) {
        this(login, device, generation, "");
    }

    /** Returns this credential with the device {@code fallback} if it has no device yet. */
    public LoginCredential orDevice(String fallback) {
        return device.isEmpty() ? new LoginCredential(login, fallback, generation, devicePassword) : this;
    }

    /** Returns the credential of a session after its client has resumed it with the login {@code later}. */
    public LoginCredential resumedWith(LoginCredential later) {
        return new LoginCredential(
                        login.isEmpty() ? later.login : login, later.device, later.generation, later.devicePassword)
                .orDevice(device);
    }

    /** Returns the stored form, which {@link #decode} reads. */
    public String encode() {
        return login + ":" + device + ":" + generation + (devicePassword.isEmpty() ? "" : ":" + devicePassword);
    }

    /** Reads the result of {@link #encode}, and ignores fields that a later release has appended. */
    public static LoginCredential decode(String text) {
        String[] fields = text.split(":", -1);
        if (fields.length < 3) {
            throw new IllegalArgumentException("a login credential has three fields");
        }
        return new LoginCredential(fields[0], fields[1], Long.parseLong(fields[2]), fields.length > 3 ? fields[3] : "");
    }
}
