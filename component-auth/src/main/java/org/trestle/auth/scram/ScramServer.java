package org.trestle.auth.scram;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.attempts.LoginRefusal;
import org.trestle.auth.scram.ScramReply.Proven;
import org.trestle.auth.scram.ScramReply.Refused;
import org.trestle.auth.scram.ScramReply.ServerFirst;
import org.trestle.base.prep.CredentialNormalizer;

/**
 * The server side of one SCRAM exchange (RFC 5802 section 5): {@link #first}, then {@link #last}. It never blocks and
 * does no expensive computation. Not thread-safe.
 */
public final class ScramServer {

    /**
     * The parameters of an exchange.
     *
     * @param plus whether the client chose the mechanism with channel binding
     * @param bindings the channel's bindings; if there are any, PLUS was offered
     * @param mechanisms the offered mechanisms, for downgrade protection (XEP-0474); empty to omit it
     * @param nonce the server's part of the nonce: at least 18 new random bytes in base64
     */
    public record Parameters(
            ScramHash hash,
            boolean plus,
            ChannelBindings bindings,
            List<String> mechanisms,
            String domain,
            String nonce) {}

    private final Parameters parameters;
    private final Credentials credentials;
    private final DecoyScramKeys decoys;

    private @Nullable ScramClientFirstMessage opening;
    private @Nullable ScramKey key;
    /**
     * The key for the password's alternate form (with or without SASLprep), or a decoy key if the account has no such
     * key. Every proof is checked against both the primary key and this one, so that timing does not reveal whether an
     * alternate form exists.
     */
    private @Nullable ScramKey otherKey;

    /** The account's own keys, or null if it does not exist. */
    private @Nullable ScramKeys accountKeys;

    /** The device password that the client has proved, or null. */
    private @Nullable DevicePassword device;

    private String username = "";
    private String serverFirst = "";
    private boolean known;
    private Credentials.@Nullable BlockReason blockReason;

    public ScramServer(Parameters parameters, Credentials credentials, DecoyScramKeys decoys) {
        this.parameters = parameters;
        this.credentials = credentials;
        this.decoys = decoys;
    }

    /** Handles the client-first-message. */
    public ScramReply first(byte[] message) {
        ScramClientFirstMessage parsed = ScramClientFirstMessage.parse(message);
        if (parsed == null) {
            return malformed(
                    "malformed client-first-message for " + parameters.hash().mechanism());
        }
        Refused mismatch = checkBinding(parsed);
        if (mismatch != null) {
            return mismatch;
        }
        try {
            username = CredentialNormalizer.username(parsed.username());
        } catch (IllegalArgumentException notAName) {
            return malformed(String.valueOf(notAName.getMessage()));
        }
        String jid = username + "@" + parameters.domain();
        if (parsed.authzid() != null && !CredentialNormalizer.isBareJid(parsed.authzid(), jid)) {
            return new Refused(
                    LoginRefusal.OTHER_IDENTITY, "the authorization identity must be the authenticated account");
        }
        return answer(parsed, jid);
    }

    /**
     * Like {@link #last}, but accepts only a device password or a {@linkplain Credentials#hasGeneratedPassword generated
     * one}. The proof is not checked against a chosen password, so that not even the timing reveals whether it is correct.
     */
    public ScramReply lastIfGenerated(byte[] message) {
        String jid = username + "@" + parameters.domain();
        if (!credentials.hasGeneratedPassword(jid)) {
            key = decoys.key(parameters.hash(), jid);
            otherKey = key;
        }
        return last(message);
    }

    /** Handles the client-final-message. */
    public ScramReply last(byte[] message) {
        ScramClientFinalMessage parsed = ScramClientFinalMessage.parse(message);
        ScramClientFirstMessage clientFirst = opening;
        ScramKey expected = key;
        ScramKey other = otherKey;
        opening = null;
        if (parsed == null || clientFirst == null || expected == null || other == null) {
            return malformed(
                    "malformed client-final-message for " + parameters.hash().mechanism());
        }
        if (!parsed.nonce().equals(clientFirst.nonce() + parameters.nonce())) {
            return unbound("the nonce is not the one of this exchange");
        }
        byte[] binding = expectedBinding(clientFirst);
        if (binding == null || !MessageDigest.isEqual(parsed.binding(), binding)) {
            return unbound("the channel binding does not match: something between you and this server terminates TLS");
        }
        byte[] authMessage =
                (clientFirst.bare() + "," + serverFirst + "," + parsed.withoutProof()).getBytes(StandardCharsets.UTF_8);
        boolean fits = proves(expected, authMessage, parsed.proof());
        boolean fitsOther = proves(other, authMessage, parsed.proof());
        ScramKey deviceKey = findDeviceKey(authMessage, parsed.proof());
        ScramKey proven = fits ? expected : fitsOther ? other : deviceKey;
        if (!known || proven == null) {
            return new Refused(
                    !known
                            ? LoginRefusal.NO_ACCOUNT
                            : provesReplaced(authMessage, parsed.proof())
                                    ? LoginRefusal.REPLACED_PASSWORD
                                    : LoginRefusal.WRONG_PASSWORD);
        }
        if (blockReason != null) {
            return new Refused(blockReason.refusal());
        }
        byte[] signature = parameters.hash().hmac(proven.serverKey(), authMessage);
        String verifier = "v=" + Base64.getEncoder().encodeToString(signature);
        return new Proven(verifier.getBytes(StandardCharsets.US_ASCII), username);
    }

    /**
     * Returns an identifier of the stored key against which this exchange checks the client's proof. The identifier
     * changes when the password changes; see {@link Credentials#passwordVersions}.
     */
    public String passwordVersion() {
        if (device != null) {
            return device.version();
        }
        return key == null ? "" : key.version();
    }

    /** Returns the key of the device password for which the proof holds, or null. All of them have the salt that was sent. */
    private @Nullable ScramKey findDeviceKey(byte[] authMessage, byte[] proof) {
        if (accountKeys == null) {
            return null;
        }
        for (DevicePassword candidate :
                credentials.devicePasswords(username + "@" + parameters.domain(), accountKeys)) {
            ScramKey stored = candidate.keys().of(parameters.hash());
            if (stored != null && proves(stored, authMessage, proof)) {
                device = candidate;
                return stored;
            }
        }
        return null;
    }

    private boolean provesReplaced(byte[] authMessage, byte[] proof) {
        return accountKeys != null
                && credentials.replacedPasswords(username + "@" + parameters.domain(), accountKeys).stream()
                        .map(keys -> keys.of(parameters.hash()))
                        .anyMatch(replaced -> replaced != null && proves(replaced, authMessage, proof));
    }

    private ScramReply answer(ScramClientFirstMessage parsed, String jid) {
        // Compute the decoy key, which stands in for an unknown account's key, even if the account exists. Timing then
        // does not reveal which accounts exist.
        ScramKey decoy = decoys.key(parameters.hash(), jid);
        ScramKeys keys;
        try {
            keys = credentials.keys(jid);
            Credentials.BlockedAccount closed = keys == null ? credentials.blocked(jid) : null;
            if (closed != null) {
                keys = closed.keys();
                blockReason = closed.reason();
            }
        } catch (IllegalStateException unreadable) {
            return new Refused(LoginRefusal.UNAVAILABLE, "the account cannot be read at the moment");
        }
        ScramKey own = keys == null ? null : keys.of(parameters.hash());
        known = own != null;
        accountKeys = keys;
        ScramKey chosen = own == null ? decoy : own;
        key = chosen;
        ScramKey other = keys == null || keys.alternate() == null
                ? null
                : keys.alternate().of(parameters.hash());
        otherKey = other == null ? decoy : other;
        opening = parsed;
        serverFirst = "r=" + parsed.nonce() + parameters.nonce() + ",s="
                + Base64.getEncoder().encodeToString(chosen.salt()) + ",i=" + chosen.iterations();
        if (hasDowngradeProtection()) {
            serverFirst += ",h="
                    + DowngradeProtectionHash.of(
                            parameters.hash(),
                            parameters.mechanisms(),
                            parameters.bindings().types());
        }
        return new ServerFirst(serverFirst.getBytes(StandardCharsets.US_ASCII), jid);
    }

    /** Returns whether the challenge has the hash of the offered mechanisms (XEP-0474). */
    public boolean hasDowngradeProtection() {
        return !parameters.mechanisms().isEmpty();
    }

    /** Checks the client's channel binding flag (RFC 5802 section 6). Returns null if it is acceptable. */
    private @Nullable Refused checkBinding(ScramClientFirstMessage parsed) {
        boolean binds = parsed.binding() == 'p';
        if (binds != parameters.plus()) {
            return malformed(
                    parameters.plus()
                            ? "a mechanism with -PLUS needs channel binding"
                            : "channel binding needs the mechanism with -PLUS");
        }
        List<String> types = parameters.bindings().types();
        if (binds && !types.contains(parsed.bindingType())) {
            return unbound("this channel is bound by " + String.join(" or ", types) + " only");
        }
        if (parsed.binding() == 'y' && !types.isEmpty()) {
            return unbound("this server offers channel binding and you were told it does not:"
                    + " somebody between us changed the list of mechanisms");
        }
        return null;
    }

    /**
     * Returns the GS2 header, followed by the channel binding data if the client uses it. Returns null if that data is
     * unavailable.
     */
    private byte @Nullable [] expectedBinding(ScramClientFirstMessage clientFirst) {
        byte[] header = clientFirst.gs2Header().getBytes(StandardCharsets.UTF_8);
        String type = clientFirst.bindingType();
        if (type == null) {
            return header;
        }
        byte[] data = parameters.bindings().data(type);
        if (data == null) {
            return null;
        }
        byte[] both = new byte[header.length + data.length];
        System.arraycopy(header, 0, both, 0, header.length);
        System.arraycopy(data, 0, both, header.length, data.length);
        return both;
    }

    private boolean proves(ScramKey expected, byte[] authMessage, byte[] proof) {
        byte[] clientKey = parameters.hash().hmac(expected.storedKey(), authMessage);
        if (proof.length != clientKey.length) {
            return false;
        }
        for (int i = 0; i < clientKey.length; i++) {
            clientKey[i] ^= proof[i];
        }
        return MessageDigest.isEqual(parameters.hash().hash(clientKey), expected.storedKey());
    }

    private static Refused malformed(String text) {
        return new Refused(LoginRefusal.MALFORMED, text);
    }

    private static Refused unbound(String text) {
        return new Refused(LoginRefusal.BINDING, text);
    }
}
