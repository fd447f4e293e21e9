package org.trestle.admin.settings;

import java.io.IOException;
import java.util.Objects;
import org.trestle.net.outbound.OutboundHttpDefaults;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.pki.CaBundle;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.blob.BlobStore;
import org.trestle.store.blob.S3BlobStore;
import org.trestle.store.blob.S3CredentialSource;
import org.trestle.store.blob.S3Location;

/** The options of the commands whose arguments are the URL of an S3 bucket and its access key. */
public final class BucketOptions {
    private static final int MAX_BUNDLE_CHARS = 256 * 1024;

    public static final String USAGE =
            "[--secret-file FILE] [--token-file FILE] [--credentials SOURCE] [--region REGION] [--virtual-host] [--bundle FILE]";

    private BucketOptions() {}

    /** Creates the store for a bucket, without contacting it. */
    public static BlobStore connect(S3Location location) throws IOException {
        String remedy = "give its CA to \"xmpp upload s3 enable\" with --bundle";
        return new S3BlobStore(
                location,
                OutboundHttpDefaults.trust(location.trust().isEmpty() ? null : location.trust(), remedy)
                        .getSocketFactory());
    }

    /** Returns the bucket that a request names, and prompts for its secret key if necessary. */
    public static S3Location location(ConsoleRequest request) throws ConsoleException, IOException {
        String bundle = request.option("--bundle");
        String trust = bundle == null ? "" : CaBundle.read(request, bundle);
        if (trust.length() > MAX_BUNDLE_CHARS) {
            throw new ConsoleException(
                    bundle + " has more than 256 KiB of certificates; give only the CA of the endpoint");
        }
        String accessKey = request.argumentOrNull(1);
        boolean hasToken = request.has("--token-file");
        try {
            S3Location place = S3Location.of(
                    request.argument(0), request.option("--region"), request.has("--virtual-host"), trust);
            S3CredentialSource source =
                    S3CredentialSource.of(Objects.requireNonNullElse(request.option("--credentials"), "keys"));
            if (source != S3CredentialSource.KEYS) {
                if (accessKey != null || hasToken || request.has("--secret-file")) {
                    throw new ConsoleException("--credentials " + source.id() + " takes no keys and no token");
                }
                return place.withSource(source);
            }
            if (accessKey == null) {
                throw new ConsoleException(
                        "give the access key after the URL, or use --credentials file, web-identity, container or instance");
            }
            // The arguments are checked first, so that a mistake in them is reported before the prompt for the secret.
            place.withKeys(accessKey, "unknown", "");
            return place.withKeys(
                    accessKey,
                    request.secret("--secret-file", "secret key", false),
                    hasToken ? request.secret("--token-file", "session token", false) : "");
        } catch (IllegalArgumentException invalid) {
            throw new ConsoleException(String.valueOf(invalid.getMessage()), invalid);
        }
    }
}
