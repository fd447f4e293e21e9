<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>org.trestle</groupId>
    <artifactId>trestle</artifactId>
    <version>1.8.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>simulation</artifactId>
  <name>Trestle: simulation</name>
  <description>The delivery simulation, which runs real servers on a seeded scheduler.</description>

  <dependencies>
    <dependency>
      <groupId>org.trestle</groupId>
      <artifactId>xmpp-server</artifactId>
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
  </dependencies>
</project>
