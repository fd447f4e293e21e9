<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>org.trestle</groupId>
    <artifactId>trestle</artifactId>
    <version>1.8.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>benchmarks</artifactId>
  <name>Trestle: benchmarks</name>
  <description>The benchmarks, and the simulated users and call bridges that the quickstart and the tests also use.</description>

  <properties>
    <test.forks>1</test.forks>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.trestle</groupId>
      <artifactId>base</artifactId>
    </dependency>
    <dependency>
      <groupId>org.trestle</groupId>
      <artifactId>turn-relay</artifactId>
    </dependency>
    <dependency>
      <groupId>org.trestle</groupId>
      <artifactId>runtime</artifactId>
    </dependency>
    <dependency>
      <groupId>org.trestle</groupId>
      <artifactId>fault-histories</artifactId>
    </dependency>
    <dependency>
      <groupId>org.trestle</groupId>
      <artifactId>base</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <!-- The distribution refers to the JAR, so its name omits the version. -->
    <finalName>benchmarks</finalName>
  </build>
</project>
