<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>org.trestle</groupId>
    <artifactId>trestle</artifactId>
    <version>1.4.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>system-tests</artifactId>
  <name>Trestle: system-tests</name>
  <description>The tests that run the distribution, its scripts and the manual as an operator would.</description>

  <properties>
    <!-- The tests run in this directory, beside the scripts and the artifacts that they test. -->
    <deploy.directory>${maven.multiModuleProjectDirectory}/deploy</deploy.directory>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.trestle</groupId>
      <artifactId>deploy</artifactId>
      <type>pom</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.trestle</groupId>
      <artifactId>xmpp-server</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.trestle</groupId>
      <artifactId>benchmarks</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.trestle</groupId>
      <artifactId>fault-histories</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.trestle</groupId>
      <artifactId>base</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.trestle</groupId>
      <artifactId>cluster</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.igniterealtime.smack</groupId>
      <artifactId>smack-java11</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.igniterealtime.smack</groupId>
      <artifactId>smack-tcp</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.igniterealtime.smack</groupId>
      <artifactId>smack-im</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.igniterealtime.smack</groupId>
      <artifactId>smack-extensions</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.igniterealtime.smack</groupId>
      <artifactId>smack-integration-test</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.igniterealtime.smack</groupId>
      <artifactId>smack-omemo-signal</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <workingDirectory>${deploy.directory}</workingDirectory>
        </configuration>
      </plugin>
      <!-- Fetches Helm for ChartTest and Keycloak for KeycloakIT, which run them as separate programs. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>helm</id>
            <phase>process-test-resources</phase>
            <goals>
              <goal>copy</goal>
            </goals>
            <configuration>
              <skip>${helm.skip}</skip>
              <outputDirectory>${deploy.directory}/target/helm</outputDirectory>
              <artifactItems>
                <artifactItem>
                  <groupId>com.marcnuri.helm-java</groupId>
                  <artifactId>helm-java</artifactId>
                  <version>${helm.version}</version>
                </artifactItem>
                <artifactItem>
                  <groupId>com.marcnuri.helm-java</groupId>
                  <artifactId>lib-api</artifactId>
                  <version>${helm.version}</version>
                </artifactItem>
                <artifactItem>
                  <groupId>com.marcnuri.helm-java</groupId>
                  <artifactId>linux-amd64</artifactId>
                  <version>${helm.version}</version>
                </artifactItem>
                <artifactItem>
                  <groupId>net.java.dev.jna</groupId>
                  <artifactId>jna</artifactId>
                </artifactItem>
                <artifactItem>
                  <groupId>org.slf4j</groupId>
                  <artifactId>slf4j-api</artifactId>
                </artifactItem>
              </artifactItems>
            </configuration>
          </execution>
          <execution>
            <id>keycloak</id>
            <phase>process-test-resources</phase>
            <goals>
              <goal>copy</goal>
            </goals>
            <configuration>
              <skip>${keycloak.skip}</skip>
              <outputDirectory>${deploy.directory}/target</outputDirectory>
              <artifactItems>
                <artifactItem>
                  <groupId>org.keycloak</groupId>
                  <artifactId>keycloak-quarkus-dist</artifactId>
                  <version>${keycloak.version}</version>
                  <type>tar.gz</type>
                  <destFileName>keycloak.tar.gz</destFileName>
                </artifactItem>
              </artifactItems>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!--
        The tests of whole nodes (*IT) run against the distribution that the package phase has built. One class runs on
        each core, in an order that ends with short ones.
      -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <workingDirectory>${deploy.directory}</workingDirectory>
          <forkCount>${it.forks}</forkCount>
          <!-- A test that -Dit.test selects belongs to only one of the two executions. -->
          <failIfNoSpecifiedTests>false</failIfNoSpecifiedTests>
          <runOrder>reversealphabetical</runOrder>
          <argLine>-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Djava.net.preferIPv4Stack=true</argLine>
          <!-- Without a locale, Java can represent only ASCII in the names of files. The launcher sets the same one. -->
          <environmentVariables>
            <LC_ALL>C.UTF-8</LC_ALL>
          </environmentVariables>
          <trimStackTrace>false</trimStackTrace>
          <systemPropertyVariables>
            <!-- With a single dollar sign, Maven would replace the property with an empty string before the plugin sees it. -->
            <trestle.fork>$${surefire.forkNumber}</trestle.fork>
            <trestle.distribution>${deploy.directory}/target/trestle</trestle.distribution>
            <trestle.jmods>${jmods}</trestle.jmods>
          </systemPropertyVariables>
        </configuration>
        <executions>
          <!-- Chromium aborts its requests when an address of its host changes, as happens when a test attaches a network of
               namespaces. Media also stalls on a busy host. The tests with a browser therefore run apart from the others,
               and so do those with the tag "alone", which need all cores. -->
          <execution>
            <id>browser</id>
            <goals>
              <goal>integration-test</goal>
              <goal>verify</goal>
            </goals>
            <configuration>
              <groups>(browser | alone) &amp; (${test.tags})</groups>
              <excludedGroups>${it.excludedGroups}</excludedGroups>
              <!-- Several browsers starve each other on two cores, and take longer than one after another. -->
              <forkCount>1</forkCount>
              <summaryFile>${project.build.directory}/failsafe-reports/failsafe-summary-browser.xml</summaryFile>
            </configuration>
          </execution>
          <execution>
            <goals>
              <goal>integration-test</goal>
              <goal>verify</goal>
            </goals>
            <configuration>
              <groups>${test.tags}</groups>
              <excludedGroups>browser,alone,${it.excludedGroups}</excludedGroups>
              <!-- SharedClusterIT runs these classes on one cluster. -Dit.test still selects each of them. -->
              <excludes>
                <exclude>**/ComplianceIT.java</exclude>
                <exclude>**/ConversationIT.java</exclude>
                <exclude>**/OtherClientsIT.java</exclude>
              </excludes>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <version>${exec.plugin.version}</version>
        <executions>
          <!-- This plugin is declared after Failsafe, so that the build ends with this message. -->
          <execution>
            <id>omitted-tiers</id>
            <phase>verify</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <skip>${skipTests}</skip>
              <executable>${project.basedir}/src/test/sh/omitted-tiers</executable>
              <commandlineArgs>${test.omittedTiers}</commandlineArgs>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
