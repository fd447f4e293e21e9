package org.trestle.auth.accounts;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Row;

/**
 * The revocations of one account, as one replicated row. Each revocation starts a new generation, and covers only
 * credentials of earlier generations, so that a client can log in again afterwards.
 *
 * @param generation the number of revocations so far
 * @param minGeneration credentials of a lower generation are revoked on all devices
 * @param exemptLogin the login to which {@code minGeneration} does not apply, because it has changed the password; or empty
 * @param devices the lowest valid generation of each device that was logged out, oldest first
 */
record RevocationRecord(long generation, long minGeneration, String exemptLogin, Map<String, Long> devices) {
    /** The maximum number of devices in a row. Dropping the oldest entry revokes all credentials that are older than it. */
    static final int MAX_DEVICES = 64;

    /** The entry among the devices that equals {@code minGeneration} if a new password has raised that. No device has this name. */
    private static final String NEW_PASSWORD = "#new-password";

    private static final RevocationRecord NONE = new RevocationRecord(0, 0, "", Map.of());
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** Returns why this record revokes the credential, or null if it does not. */
    @Nullable
    RevocationCause causeFor(LoginCredential credential) {
        if (credential.generation() < devices.getOrDefault(credential.device(), 0L)) {
            return RevocationCause.DEVICE_REVOKED;
        }
        boolean exempt = !exemptLogin.isEmpty() && exemptLogin.equals(credential.login());
        if (credential.generation() >= minGeneration || exempt) {
            return null;
        }
        return devices.getOrDefault(NEW_PASSWORD, 0L) == minGeneration
                ? RevocationCause.PASSWORD_CHANGED
                : RevocationCause.ALL_REVOKED;
    }

    /** Returns the generation that began when the source last ended, or 0. */
    long endOf(GrantSource source) {
        return devices.getOrDefault(source.key, 0L);
    }

    /** Keeps the end of the administrator's role, which also shows that the account has had that role. */
    RevocationRecord withAllExcept(String login) {
        long demotion = endOf(GrantSource.ADMIN_ROLE);
        return new RevocationRecord(
                generation + 1,
                generation + 1,
                login,
                demotion == 0 ? Map.of() : Map.of(GrantSource.ADMIN_ROLE.key, demotion));
    }

    /** Like {@link #withAllExcept}, and records that a new password is the cause. */
    RevocationRecord withNewPassword(String login) {
        RevocationRecord revoked = withAllExcept(login);
        Map<String, Long> all = new LinkedHashMap<>(revoked.devices);
        all.put(NEW_PASSWORD, revoked.minGeneration);
        return new RevocationRecord(revoked.generation, revoked.minGeneration, login, all);
    }

    RevocationRecord withDevices(Collection<String> loggedOut) {
        Map<String, Long> all = new LinkedHashMap<>(devices);
        loggedOut.forEach(all::remove);
        loggedOut.forEach(device -> all.put(device, generation + 1));
        long min = minGeneration;
        while (all.size() > MAX_DEVICES) {
            String oldest = all.keySet().stream()
                    .filter(device -> !device.equals(GrantSource.ADMIN_ROLE.key))
                    .findFirst()
                    .orElseThrow();
            min = Math.max(min, Objects.requireNonNull(all.remove(oldest)));
        }
        return new RevocationRecord(generation + 1, min, min == minGeneration ? exemptLogin : "", all);
    }

    byte[] encode() {
        return FORMAT.write(out -> {
            out.writeLong(generation);
            out.writeLong(minGeneration);
            out.writeUTF(exemptLogin);
            out.writeByte(devices.size());
            for (Map.Entry<String, Long> device : devices.entrySet()) {
                out.writeUTF(device.getKey());
                out.writeLong(device.getValue());
            }
        });
    }

    /** Decodes a row. An unreadable row revokes all earlier credentials, and the next revocation replaces it. */
    static RevocationRecord decode(@Nullable Row row) {
        if (row == null) {
            return NONE;
        }
        try {
            return FORMAT.read(row.value(), in -> {
                long generation = in.readLong();
                long minGeneration = in.readLong();
                String exemptLogin = in.readUTF();
                Map<String, Long> devices = new LinkedHashMap<>();
                for (int count = in.readUnsignedByte(); count > 0; count--) {
                    devices.put(in.readUTF(), in.readLong());
                }
                return new RevocationRecord(generation, minGeneration, exemptLogin, devices);
            });
        } catch (UnreadableDataException unreadable) {
            return new RevocationRecord(row.version(), row.version(), "", Map.of());
        }
    }
}
