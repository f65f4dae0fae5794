<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.tideline</groupId>
    <artifactId>tideline-parent</artifactId>
    <version>0.8.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <!-- The patches in src/main/patches apply in the order of their names. To add one, build this module, copy
       target/patched/sources, edit the copy, and put the reason before the output of `diff -ru a b`. -->
  <artifactId>tideline-jraft</artifactId>
  <name>Tideline JRaft</name>
  <description>SOFAJRaft and SOFABolt in one jar, with Tideline's patches.</description>

  <properties>
    <upstream>${project.build.directory}/upstream-${jraft.version}-${bolt.version}</upstream>
    <!-- That of the toolchain. -->
    <patch.java>java</patch.java>
    <!-- PatchUpstream writes all classes and resources. -->
    <maven.main.skip>true</maven.main.skip>
    <maven.resources.skip>true</maven.resources.skip>
    <!-- The upstream classes also name libraries that are left out below. -->
    <mdep.analyze.skip>true</mdep.analyze.skip>
  </properties>

  <!-- What JRaft and Bolt need; a version here is the one that they are built with. Left out are Hessian, which would
       deserialize any class off the wire, and RocksDB and JNA, which only JRaft's own logs use. -->
  <dependencies>
    <dependency>
      <groupId>com.alipay.sofa.common</groupId>
      <artifactId>sofa-common-tools</artifactId>
      <version>1.4.0</version>
    </dependency>
    <dependency>
      <groupId>com.google.code.findbugs</groupId>
      <artifactId>jsr305</artifactId>
      <version>3.0.2</version>
    </dependency>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java</artifactId>
    </dependency>
    <dependency>
      <groupId>com.lmax</groupId>
      <artifactId>disruptor</artifactId>
    </dependency>
    <dependency>
      <groupId>commons-io</groupId>
      <artifactId>commons-io</artifactId>
    </dependency>
    <dependency>
      <groupId>io.dropwizard.metrics</groupId>
      <artifactId>metrics-core</artifactId>
      <version>4.0.2</version>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-handler</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.commons</groupId>
      <artifactId>commons-lang3</artifactId>
      <version>3.18.0</version>
    </dependency>
    <dependency>
      <groupId>org.jctools</groupId>
      <artifactId>jctools-core</artifactId>
    </dependency>
    <dependency>
      <groupId>org.ow2.asm</groupId>
      <artifactId>asm</artifactId>
      <version>6.0</version>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <!-- For PatchUpstream. -->
    <dependency>
      <groupId>io.github.java-diff-utils</groupId>
      <artifactId>java-diff-utils</artifactId>
      <version>${java-diff-utils.version}</version>
      <scope>provided</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>upstream</id>
            <phase>generate-sources</phase>
            <goals>
              <goal>copy</goal>
            </goals>
            <configuration>
              <artifactItems>
                <artifactItem>
                  <groupId>com.alipay.sofa</groupId>
                  <artifactId>jraft-core</artifactId>
                  <version>${jraft.version}</version>
                </artifactItem>
                <artifactItem>
                  <groupId>com.alipay.sofa</groupId>
                  <artifactId>jraft-core</artifactId>
                  <version>${jraft.version}</version>
                  <classifier>sources</classifier>
                </artifactItem>
                <artifactItem>
                  <groupId>com.alipay.sofa</groupId>
                  <artifactId>bolt</artifactId>
                  <version>${bolt.version}</version>
                </artifactItem>
                <artifactItem>
                  <groupId>com.alipay.sofa</groupId>
                  <artifactId>bolt</artifactId>
                  <version>${bolt.version}</version>
                  <classifier>sources</classifier>
                </artifactItem>
              </artifactItems>
              <outputDirectory>${upstream}</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>patch-upstream</id>
            <phase>compile</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <executable>${patch.java}</executable>
              <classpathScope>compile</classpathScope>
              <addOutputToClasspath>false</addOutputToClasspath>
              <arguments>
                <argument>-XX:TieredStopAtLevel=1</argument>
                <argument>-XX:+UseSerialGC</argument>
                <argument>-classpath</argument>
                <classpath/>
                <argument>${project.basedir}/src/build/java/PatchUpstream.java</argument>
                <argument>${upstream}</argument>
                <argument>${project.basedir}/src/main</argument>
                <argument>${project.build.directory}/patched</argument>
                <argument>${project.build.outputDirectory}</argument>
              </arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- The launcher selects no toolchain, but runs Maven on a fitting JDK. -->
    <profile>
      <id>launcher</id>
      <properties>
        <patch.java>${java.home}/bin/java</patch.java>
      </properties>
    </profile>
  </profiles>
</project>
