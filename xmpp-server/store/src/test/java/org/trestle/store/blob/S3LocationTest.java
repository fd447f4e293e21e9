package org.trestle.store.blob;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Only parses addresses; nothing is contacted. */
final class S3LocationTest {
    @ParameterizedTest
    @CsvSource(delimiter = ' ', textBlock = """
            s3.amazonaws.com us-east-1
            s3-external-1.amazonaws.com us-east-1
            s3-accelerate.dualstack.amazonaws.com us-east-1
            s3.eu-west-1.amazonaws.com eu-west-1
            s3-eu-west-1.amazonaws.com eu-west-1
            s3-fips.dualstack.us-gov-west-1.amazonaws.com us-gov-west-1
            s3.cn-north-1.amazonaws.com.cn cn-north-1
            bucket.vpce-1a2b3c4d-5e6f.s3.us-east-2.vpce.amazonaws.com us-east-2
            s3.us-west-004.backblazeb2.com us-west-004
            s3.wasabisys.com us-east-1
            s3.eu-central-2.wasabisys.com eu-central-2
            s3.fr-par.scw.cloud fr-par
            s3.gra.io.cloud.ovh.net gra
            fra1.digitaloceanspaces.com fra1
            fsn1.your-objectstorage.com fsn1
            eu-central-1.linodeobjects.com eu-central-1
            sos-ch-gva-2.exo.io ch-gva-2
            oss-cn-hangzhou.aliyuncs.com cn-hangzhou
            0123456789abcdef0123456789abcdef.eu.r2.cloudflarestorage.com auto
            storage.googleapis.com auto
            """)
    void readsBothUrlStylesOfKnownProviders(String service, String region) {
        for (String bucket : List.of("chat", "chat.example.com")) {
            for (String address : List.of(service + "/" + bucket, bucket + "." + service + ":443")) {
                S3Location location = S3Location.of(" HTTPS://" + address + "/a/b/ ", null, false, "")
                        .withKeys("k", "s", "");
                assertEquals(
                        List.of("https://" + service, bucket, "a/b/", region),
                        List.of(location.service().toString(), location.bucket(), location.prefix(), location.region()),
                        address);
            }
        }
    }

    @Test
    void theHostOfAnotherProviderNamesABucketOnlyOnRequest() {
        assertEquals(
                "a",
                S3Location.of("https://chat.s3.example.com/a", null, false, "").bucket());
        S3Location hosted = S3Location.of("https://chat.s3.example.com:9000/a", null, true, "");
        assertEquals(
                List.of("https://s3.example.com:9000", "chat", "a/"),
                List.of(hosted.service().toString(), hosted.bucket(), hosted.prefix()));
        assertThrows(IllegalArgumentException.class, () -> S3Location.of("https://127.0.0.1/a", null, true, ""));
    }

    @Test
    void neverQuotesCredentials() {
        for (String url : List.of(
                "https://k:hunter2@host/b",
                "https://k:hunter2/x@host/b",
                "https://host/b?key=hunter2",
                "hunter2 x",
                "https://host/b/../hunter2")) {
            assertFalse(String.valueOf(assertThrows(
                                    IllegalArgumentException.class,
                                    () -> S3Location.of(url, null, false, "").withKeys("k", "s", ""))
                            .getMessage())
                    .contains("hunter2"));
        }
    }
}
