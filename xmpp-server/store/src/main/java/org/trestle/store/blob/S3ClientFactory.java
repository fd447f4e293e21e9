package org.trestle.store.blob;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.OutboundGate;
import org.trestle.base.io.XmlParserLimits;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.client.builder.AwsClientBuilder;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.profiles.ProfileFileLocation;
import software.amazon.awssdk.profiles.ProfileFileSupplier;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.StsClientBuilder;
import software.amazon.awssdk.services.sts.auth.StsWebIdentityTokenFileCredentialsProvider;

/**
 * Configures the clients of the AWS SDK. The region, the endpoint, the credentials and the defaults mode are always
 * explicit, because the SDK would otherwise look for them in the environment and at a metadata service. The clients own
 * no threads or connections, so they need not be closed.
 */
final class S3ClientFactory {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
    static final Duration IDLE_TIMEOUT = Duration.ofSeconds(12);
    private static final int MAX_ATTEMPTS = 4;
    private static final ScheduledThreadPoolExecutor TIMEOUTS = timeouts();

    static {
        XmlParserLimits.setForLibraries(); // The SDK reads the responses with the JDK's parser.
    }

    private S3ClientFactory() {}

    private static ScheduledThreadPoolExecutor timeouts() {
        ScheduledThreadPoolExecutor executor =
                new ScheduledThreadPoolExecutor(1, new DefaultThreadFactory("s3-timeouts", true));
        executor.setRemoveOnCancelPolicy(true);
        executor.setKeepAliveTime(1, TimeUnit.MINUTES);
        executor.allowCoreThreadTimeOut(true);
        return executor;
    }

    /** @param tls null uses the host's trust store */
    static S3Client create(S3Location location, @Nullable SSLSocketFactory tls) throws IOException {
        OutboundGate.requireOpen();
        SdkHttpClient http = http(tls);
        return configure(S3Client.builder(), location)
                .httpClient(http)
                .endpointOverride(location.service())
                .forcePathStyle(location.isPathStyle())
                .credentialsProvider(credentials(location, http))
                // Many compatible servers reject Amazon's newer checksums and its chunked encoding. Content-MD5, which
                // all of them verify, protects the payload instead.
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .serviceConfiguration(service -> service.chunkedEncodingEnabled(false))
                .build();
    }

    static <B extends AwsClientBuilder<B, ?>> B configure(B builder, S3Location location) {
        return builder.region(Region.of(location.region()))
                .defaultsMode(DefaultsMode.STANDARD)
                .dualstackEnabled(false)
                .fipsEnabled(false)
                .overrideConfiguration(overrides -> overrides
                        .defaultProfileFile(ProfileFile.aggregator().build())
                        .scheduledExecutorService(TIMEOUTS)
                        .retryStrategy(AwsRetryStrategy.standardRetryStrategy().toBuilder()
                                .maxAttempts(MAX_ATTEMPTS)
                                .build()));
    }

    static SdkHttpClient http(@Nullable SSLSocketFactory tls) {
        SSLSocketFactory sockets =
                new AbortableTlsSocketFactory(tls != null ? tls : HttpsURLConnection.getDefaultSSLSocketFactory());
        return UrlConnectionHttpClient.create(uri -> {
            try {
                OutboundGate.requireOpen();
                HttpURLConnection connection = (HttpURLConnection) uri.toURL().openConnection();
                if (connection instanceof HttpsURLConnection secure) {
                    secure.setSSLSocketFactory(sockets);
                }
                connection.setInstanceFollowRedirects(false);
                connection.setConnectTimeout((int) CONNECT_TIMEOUT.toMillis());
                connection.setReadTimeout((int) IDLE_TIMEOUT.toMillis());
                return connection;
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        });
    }

    private static AwsCredentialsProvider credentials(S3Location location, SdkHttpClient http) throws IOException {
        return switch (location.source()) {
            case KEYS ->
                StaticCredentialsProvider.create(
                        location.sessionToken().isEmpty()
                                ? AwsBasicCredentials.create(location.accessKey(), location.secretKey())
                                : AwsSessionCredentials.create(
                                        location.accessKey(), location.secretKey(), location.sessionToken()));
            case FILE -> {
                Path file = ProfileFileLocation.credentialsFileLocation()
                        .orElseThrow(() -> missing("a readable file in AWS_SHARED_CREDENTIALS_FILE"));
                yield ProfileCredentialsProvider.builder()
                        .profileFile(ProfileFileSupplier.reloadWhenModified(file, ProfileFile.Type.CREDENTIALS))
                        .build();
            }
            case WEB_IDENTITY -> webIdentity(location, http);
            case CONTAINER -> ContainerCredentialsProvider.builder().build();
            case INSTANCE ->
                InstanceProfileCredentialsProvider.builder()
                        .profileFile(ProfileFile.aggregator().build())
                        .build();
        };
    }

    /** Other providers than Amazon, such as MinIO and Ceph, serve STS at the address of S3. */
    private static AwsCredentialsProvider webIdentity(S3Location location, SdkHttpClient http) throws IOException {
        if (SdkSystemSetting.AWS_WEB_IDENTITY_TOKEN_FILE.getStringValue().isEmpty()
                || SdkSystemSetting.AWS_ROLE_ARN.getStringValue().isEmpty()) {
            throw missing("AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN");
        }
        boolean isAmazon = S3Host.of(location.service().getHost()).isAmazon();
        StsClientBuilder sts = configure(StsClient.builder(), location)
                .httpClient(isAmazon ? http(null) : http)
                .credentialsProvider(AnonymousCredentialsProvider.create());
        Optional.ofNullable(System.getenv("AWS_ENDPOINT_URL_STS"))
                .map(URI::create)
                .or(() -> isAmazon ? Optional.empty() : Optional.of(location.service()))
                .ifPresent(sts::endpointOverride);
        return StsWebIdentityTokenFileCredentialsProvider.builder()
                .stsClient(sts.build())
                .build();
    }

    private static IOException missing(String variables) {
        return new IOException("the environment of this node lacks " + variables);
    }
}
