package org.trestle.feature.upload;

import static org.trestle.admin.capability.SettingType.FLAG;
import static org.trestle.admin.capability.SettingType.SIZE;
import static org.trestle.admin.capability.SettingType.TEXT;
import static org.trestle.admin.capability.SettingType.number;

import java.util.List;
import org.trestle.admin.capability.BucketFields;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.feature.upload.catalog.UploadPolicy;
import org.trestle.feature.upload.catalog.UploadSettingsStore;
import org.trestle.runtime.console.ByteSizeFormat;
import org.trestle.store.blob.S3Location;

/** Declares the limits of uploads, and their bucket, in the settings file. */
final class UploadSections {

    private UploadSections() {}

    static List<SettingsSection<?>> all() {
        return List.of(policy(), bucket());
    }

    private static SettingsSection<?> policy() {
        return SettingsSection.<UploadPolicy>single(
                        "upload", node -> new UploadSettingsStore(node.cluster().tables()).policy())
                .storedIn("upload-policy")
                .field("enabled", FLAG, UploadPolicy::enabled)
                .field("url", SettingType.of("URL", UploadCommands::parseUrl).orNone(), UploadPolicy::url)
                .field(
                        "file",
                        size(UploadCommands.MAX_FILE_BYTES),
                        policy -> ByteSizeFormat.formatExactly(policy.fileBytes()))
                .field(
                        "account",
                        size(UploadCommands.MAX_QUOTA_BYTES),
                        policy -> ByteSizeFormat.formatExactly(policy.accountBytes()))
                .field(
                        "total",
                        size(UploadCommands.MAX_QUOTA_BYTES),
                        policy -> ByteSizeFormat.formatExactly(policy.totalBytes()))
                .field(
                        "days",
                        number(1, UploadCommands.MAX_RETENTION_DAYS).unsetBy(UploadCommands.DEFAULT_DAYS),
                        policy -> policy.followsMessages()
                                ? null
                                : policy.retention().toDays())
                .change("xmpp upload limits")
                .change("xmpp upload url <url>")
                .toggle("enabled", "xmpp upload enable", "xmpp upload disable");
    }

    private static SettingType size(long maxBytes) {
        return SIZE.parsedBy(text -> ByteSizeFormat.formatExactly(UploadCommands.size("it", text, maxBytes)));
    }

    /** Pruning disables the bucket, which moves its files back to the nodes. */
    private static SettingsSection<?> bucket() {
        SettingsSection<S3Location> section = SettingsSection.single("upload-s3", node -> {
            UploadSettingsStore.Bucket bucket =
                    new UploadSettingsStore(node.cluster().tables()).bucket();
            return bucket == null || !bucket.enabled() ? null : bucket.location();
        });
        section.field("url", TEXT.required(), S3Location::url, BucketFields::isAt);
        return BucketFields.addTo(section, "url", place -> place)
                .storedIn("upload-bucket")
                .put("xmpp upload s3 enable <url> <access-key>")
                .remove("xmpp upload s3 disable");
    }
}
