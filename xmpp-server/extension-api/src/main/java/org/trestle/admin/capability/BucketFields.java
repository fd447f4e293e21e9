package org.trestle.admin.capability;

import static org.trestle.admin.capability.SettingType.CERTIFICATES;
import static org.trestle.admin.capability.SettingType.FLAG;
import static org.trestle.admin.capability.SettingType.SECRET;
import static org.trestle.admin.capability.SettingType.TEXT;
import static org.trestle.admin.capability.SettingType.choice;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.trestle.admin.capability.SettingType.Trait;
import org.trestle.admin.capability.SettingsSection.Draft;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.blob.S3CredentialSource;
import org.trestle.store.blob.S3Location;

/** The fields of an S3 bucket in the settings file, which correspond to the {@code BucketOptions}. */
public final class BucketFields {

    private BucketFields() {}

    /** Adds the fields other than {@code urlField}. That one may also hold a directory, for which {@code bucket} returns null. */
    public static <T> SettingsSection<T> addTo(
            SettingsSection<T> section, String urlField, OutputFields.Getter<T, S3Location> bucket) {
        SettingType secret = SECRET.unsetBy("");
        return section.field("access-key", secret.with(Trait.INLINE), part(bucket, S3Location::accessKey))
                .field("secret", secret, part(bucket, S3Location::secretKey))
                .field("token", secret, part(bucket, S3Location::sessionToken))
                .field(
                        "credentials",
                        choice(Stream.of(S3CredentialSource.values())
                                .map(S3CredentialSource::id)
                                .toArray(String[]::new)),
                        part(bucket, place -> place.source().id()))
                .field("region", TEXT, part(bucket, S3Location::region))
                .field("virtual-host", FLAG, part(bucket, place -> !place.isPathStyle()))
                .field("bundle", CERTIFICATES.unsetBy(""), part(bucket, S3Location::trust))
                .check(entry -> check(entry, entry.text(urlField)));
    }

    private static <T> OutputFields.Getter<T, Object> part(
            OutputFields.Getter<T, S3Location> bucket, Function<S3Location, Object> part) {
        return entry -> Optional.ofNullable(bucket.of(entry)).map(part).orElse(null);
    }

    /** Returns whether a URL, in any spelling, names this place. */
    public static boolean isAt(S3Location place, String url) {
        try {
            return S3Location.of(url, null, !place.isPathStyle(), "").url().equals(place.url());
        } catch (IllegalArgumentException otherStyle) {
            return false;
        }
    }

    private static void check(Draft<?> entry, String url) throws ConsoleException {
        boolean needsKeys = !url.startsWith("/")
                && List.of("", S3CredentialSource.KEYS.id()).contains(entry.text("credentials"));
        if (!url.startsWith("/")) {
            S3Location.of(
                    url,
                    entry.gives("region") ? entry.text("region") : null,
                    Boolean.parseBoolean(entry.text("virtual-host")),
                    "");
        }
        if (entry.text("access-key").isEmpty() == needsKeys
                || entry.text("secret").isEmpty() == needsKeys) {
            throw new ConsoleException(
                    needsKeys
                            ? "give access-key and secret, or another source in credentials"
                            : "this destination takes no keys; set access-key and secret to null");
        }
    }
}
