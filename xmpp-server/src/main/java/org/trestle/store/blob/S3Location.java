package org.trestle.store.blob;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A place in an S3 bucket, with the credentials for it.
 *
 * @param endpoint the scheme, host and port, followed by the bucket's name unless that is part of the host name
 * @param prefix the beginning of all object keys; empty, or ending with a slash
 * @param trust the CA certificates of the endpoint in PEM format, or empty to use the host's trust store
 */
public record S3Location(
        String endpoint, String prefix, String region, String accessKey, String secretKey, String trust) {
    private static final String DEFAULT_REGION = "us-east-1";
    private static final Pattern SEGMENT = Pattern.compile("[A-Za-z0-9_][A-Za-z0-9._-]*");
    private static final Pattern AWS_HOST =
            Pattern.compile("(?:(.+)\\.)?s3(?:[.-](?:dualstack\\.)?([a-z0-9-]+))?\\.amazonaws\\.com");
    private static final String EXAMPLE =
            "such as https://s3.example.com/bucket or https://s3.example.com/bucket/prefix";

    /**
     * Parses a URL of the form {@code https://host/bucket/prefix}, or {@code https://bucket.s3.region.amazonaws.com/prefix}.
     * The message of an {@link IllegalArgumentException} never quotes the URL, which may contain a secret.
     *
     * @param region null selects the region in an AWS host name, and otherwise us-east-1
     */
    public static S3Location of(String url, @Nullable String region, String accessKey, String secretKey, String trust) {
        URI uri = parse(url.strip());
        String host = uri.getHost().toLowerCase(Locale.ROOT);
        List<String> path = new ArrayList<>(Stream.of(uri.getRawPath().split("/", -1))
                .filter(part -> !part.isEmpty())
                .toList());
        if (!path.stream().allMatch(SEGMENT.asMatchPredicate())) {
            throw new IllegalArgumentException(
                    "the bucket and the prefix may contain only letters, digits, dots, hyphens and underscores");
        }
        Matcher aws = AWS_HOST.matcher(host);
        boolean isAws = aws.matches();
        String scheme = uri.getScheme().toLowerCase(Locale.ROOT);
        boolean defaultPort = uri.getPort() < 0 || uri.getPort() == (scheme.equals("https") ? 443 : 80);
        String endpoint = scheme + "://" + host + (defaultPort ? "" : ":" + uri.getPort());
        if (!isAws || aws.group(1) == null) {
            if (path.isEmpty()) {
                throw new IllegalArgumentException("the URL does not name a bucket; use a URL " + EXAMPLE);
            }
            endpoint += "/" + path.remove(0);
        }
        String chosenRegion = region != null ? region : isAws && aws.group(2) != null ? aws.group(2) : DEFAULT_REGION;
        if (!SEGMENT.matcher(chosenRegion).matches()) {
            throw new IllegalArgumentException("the region must be a name such as eu-central-1");
        }
        if (!accessKey.strip().matches("[!-~]{1,256}") || secretKey.isBlank() || secretKey.length() > 1024) {
            throw new IllegalArgumentException(
                    "the access key or the secret key is empty, too long, or contains spaces");
        }
        return new S3Location(
                endpoint,
                path.isEmpty() ? "" : String.join("/", path) + "/",
                chosenRegion,
                accessKey.strip(),
                secretKey.strip(),
                trust);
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
