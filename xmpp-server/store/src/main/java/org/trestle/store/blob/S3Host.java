package org.trestle.store.blob;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What the host name of an S3 service says, according to the naming scheme of its provider.
 *
 * @param bucket the bucket at the beginning of the name, or null if the name has none or the provider is unknown
 * @param region the region with which requests are signed, or null if the name does not determine it
 */
record S3Host(@Nullable String bucket, @Nullable String region, boolean isAmazon) {
    private static final String REGION = "([a-z0-9-]+)";
    private static final String AMAZON_REGION = "([a-z]{2,4}(?:-[a-z]+)+-\\d+)";
    private static final Pattern AMAZON = Pattern.compile(".*\\.amazonaws\\.com(?:\\.cn)?");

    /** The first group of the pattern is the bucket, and the second, if there is one, is the region. */
    private record Scheme(Pattern pattern, @Nullable String defaultRegion) {
        Scheme(String service, @Nullable String defaultRegion) {
            this(Pattern.compile("(?:(.+?)\\.)??" + service), defaultRegion);
        }
    }

    private static final List<Scheme> SCHEMES = List.of(
            new Scheme("bucket\\.vpce-[a-z0-9-]+\\.s3\\." + AMAZON_REGION + "\\.vpce\\.amazonaws\\.com", null),
            new Scheme(
                    "s3(?:-fips|-accelerate|-external-1)?(?:\\.dualstack)?(?:[.-]" + AMAZON_REGION
                            + ")?\\.amazonaws\\.com(?:\\.cn)?",
                    null),
            new Scheme("s3(?:\\." + REGION + ")?\\.wasabisys\\.com", null),
            new Scheme(
                    "s3\\." + REGION + "\\.(?:backblazeb2\\.com|scw\\.cloud|ionoscloud\\.com"
                            + "|(?:io\\.|perf\\.)?cloud\\.ovh\\.(?:net|us)|cloud-object-storage\\.appdomain\\.cloud)",
                    null),
            new Scheme(REGION + "\\.(?:digitaloceanspaces|linodeobjects|your-objectstorage|vultrobjects)\\.com", null),
            new Scheme("sos-" + REGION + "\\.exo\\.io", null),
            new Scheme("(?:s3\\.)?oss-([a-z0-9-]+?)(?:-internal)?\\.aliyuncs\\.com", null),
            new Scheme("cos\\." + REGION + "\\.myqcloud\\.com", null),
            new Scheme("[a-z0-9]+\\.compat\\.objectstorage\\." + REGION + "\\.oraclecloud\\.com", null),
            new Scheme("[0-9a-f]{32}(?:\\.(?:eu|fedramp))?\\.r2\\.cloudflarestorage\\.com", "auto"),
            new Scheme("storage\\.googleapis\\.com", "auto"));

    static S3Host of(String host) {
        boolean isAmazon = AMAZON.matcher(host).matches();
        for (Scheme scheme : SCHEMES) {
            Matcher match = scheme.pattern().matcher(host);
            if (match.matches()) {
                String region = match.groupCount() < 2 ? null : match.group(2);
                return new S3Host(match.group(1), region == null ? scheme.defaultRegion() : region, isAmazon);
            }
        }
        return new S3Host(null, null, isAmazon);
    }
}
