package org.trestle.store.blob;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.IdnConverter;

/**
 * A place in an S3 bucket, with the credentials for it.
 *
 * @param endpoint the scheme, host and port, followed by the bucket's name unless that is part of the host name
 * @param prefix the beginning of all object keys; empty, or ending with a slash
 * @param accessKey like {@code secretKey}, empty unless the source is {@link S3CredentialSource#KEYS}
 * @param trust the CA certificates of the endpoint in PEM format, or empty to use the host's trust store
 * @param sessionToken the token that belongs to temporary keys, or empty
 */
public record S3Location(
        String endpoint,
        String prefix,
        String region,
        String accessKey,
        String secretKey,
        String trust,
        String sessionToken,
        S3CredentialSource source) {
    private static final String DEFAULT_REGION = "us-east-1";
    private static final Pattern SEGMENT = Pattern.compile("[A-Za-z0-9_][A-Za-z0-9._-]*");
    private static final Pattern VIRTUAL_HOST = Pattern.compile("[a-z0-9][a-z0-9-]{1,61}[a-z0-9]\\..*[a-z].*");
    private static final String EXAMPLE =
            "such as https://s3.example.com/bucket or https://s3.example.com/bucket/prefix";

    /** Creates a location with permanent keys. */
    public S3Location(String endpoint, String prefix, String region, String accessKey, String secretKey, String trust) {
        this(endpoint, prefix, region, accessKey, secretKey, trust, "", S3CredentialSource.KEYS);
    }

    /**
     * Parses a URL of the form {@code https://host/bucket/prefix} or {@code https://bucket.host/prefix}. The result has no
     * credentials yet. The message of an {@link IllegalArgumentException} never quotes the URL, which may contain a
     * secret.
     *
     * @param region null selects the region in the host name of a known provider, and otherwise us-east-1
     * @param virtualHost whether the host name begins with the bucket; this is detected for known providers
     */
    public static S3Location of(String url, @Nullable String region, boolean virtualHost, String trust) {
        URI uri = parse(IdnConverter.requireAscii(IdnConverter.url(url.strip())));
        String host = uri.getHost().toLowerCase(Locale.ROOT);
        List<String> path = new ArrayList<>(Stream.of(uri.getRawPath().split("/", -1))
                .filter(part -> !part.isEmpty())
                .toList());
        if (!path.stream().allMatch(SEGMENT.asMatchPredicate())) {
            throw new IllegalArgumentException(
                    "the bucket and the prefix may contain only letters, digits, dots, hyphens and underscores");
        }
        S3Host provider = S3Host.of(host);
        String scheme = uri.getScheme().toLowerCase(Locale.ROOT);
        boolean defaultPort = uri.getPort() < 0 || uri.getPort() == (scheme.equals("https") ? 443 : 80);
        String endpoint = scheme + "://" + host + (defaultPort ? "" : ":" + uri.getPort());
        if (provider.bucket() == null && !virtualHost) {
            if (path.isEmpty()) {
                throw new IllegalArgumentException("the URL does not name a bucket; use a URL " + EXAMPLE);
            }
            endpoint += "/" + path.remove(0);
        } else if (provider.bucket() == null && !VIRTUAL_HOST.matcher(host).matches()) {
            throw new IllegalArgumentException(
                    "the host name does not begin with a bucket, as it does in https://bucket.s3.example.com/prefix");
        }
        String chosenRegion = region != null ? region : Objects.requireNonNullElse(provider.region(), DEFAULT_REGION);
        if (!SEGMENT.matcher(chosenRegion).matches()) {
            throw new IllegalArgumentException("the region must be a name such as eu-central-1");
        }
        return new S3Location(
                endpoint, path.isEmpty() ? "" : String.join("/", path) + "/", chosenRegion, "", "", trust);
    }

    /** Returns this location with keys. {@code token} is empty unless they are temporary. */
    public S3Location withKeys(String access, String secret, String token) {
        if (!access.strip().matches("[!-~]{1,256}") || secret.isBlank() || secret.length() > 1024) {
            throw new IllegalArgumentException(
                    "the access key or the secret key is empty, too long, or contains spaces");
        }
        if (!token.strip().matches("[!-~]{0,16384}")) {
            throw new IllegalArgumentException("the session token is too long, or contains spaces");
        }
        return new S3Location(
                endpoint,
                prefix,
                region,
                access.strip(),
                secret.strip(),
                trust,
                token.strip(),
                S3CredentialSource.KEYS);
    }

    /** Returns this location with credentials that each node obtains itself. */
    public S3Location withSource(S3CredentialSource other) {
        return new S3Location(endpoint, prefix, region, "", "", trust, "", other);
    }

    /** Returns whether the credentials are only a pair of keys, which is all that feature level 5 supports. */
    public boolean hasPermanentKeys() {
        return source == S3CredentialSource.KEYS && sessionToken.isEmpty();
    }

    public boolean isPathStyle() {
        return !URI.create(endpoint).getRawPath().isEmpty();
    }

    String bucket() {
        URI uri = URI.create(endpoint);
        if (isPathStyle()) {
            return uri.getRawPath().substring(1);
        }
        String known = S3Host.of(uri.getHost()).bucket();
        return known != null ? known : uri.getHost().substring(0, uri.getHost().indexOf('.'));
    }

    /** Returns the address of the service, without the bucket. */
    URI service() {
        URI uri = URI.create(endpoint);
        return URI.create(
                uri.getScheme() + "://" + uri.getRawAuthority().substring(isPathStyle() ? 0 : bucket().length() + 1));
    }

    private static URI parse(String url) {
        URI uri;
        try {
            uri = new URI(url);
        } catch (URISyntaxException malformed) {
            uri = null;
        }
        if (uri == null
                || uri.getHost() == null
                || uri.getPort() > 65535
                || !String.valueOf(uri.getScheme()).matches("(?i)https?")) {
            throw new IllegalArgumentException("the URL must be the HTTPS or HTTP address of a bucket, " + EXAMPLE);
        }
        if (uri.getRawUserInfo() != null || uri.getRawQuery() != null || uri.getRawFragment() != null) {
            throw new IllegalArgumentException(
                    "the URL must not contain credentials or parameters; give the keys separately");
        }
        return uri;
    }

    /** Returns the URL, which contains no credentials. */
    public String url() {
        return endpoint + "/" + prefix;
    }

    @Override
    public String toString() {
        return url();
    }
}
