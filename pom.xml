<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.tideline</groupId>
  <artifactId>tideline-parent</artifactId>
  <version>0.8.0</version>
  <packaging>pom</packaging>

  <name>Tideline</name>
  <description>A self-hosted, distributed timeline store for messaging systems.</description>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0</url>
    </license>
  </licenses>
  <!-- Maven Central asks for these three. The profile `sign` refuses to work until the addresses are real. -->
  <url>https://example.org/tideline</url>
  <scm>
    <url>https://example.org/tideline</url>
    <connection>scm:git:https://example.org/tideline.git</connection>
  </scm>
  <developers>
    <developer>
      <name>The Tideline authors</name>
    </developer>
  </developers>

  <modules>
    <!-- Two are built at a time (.mvn/maven.config). What the server waits for comes first; the clients are then built
         beside it. -->
    <module>proto</module>
    <module>server/jraft</module>
    <module>tools/worlds</module>
    <module>lsm-engine</module>
    <module>partition-manager</module>
    <module>server</module>
    <module>client</module>
    <module>client/shaded</module>
    <module>client/spring-boot-starter</module>
    <module>client/bom</module>
    <module>tools</module>
    <module>client/testing</module>
    <module>client/kafka-connect</module>
    <module>integration-tests</module>
  </modules>

  <properties>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>

    <!-- The JDK that compiles and tests everything, whatever JVM runs Maven. -->
    <tideline.jdk.range>[25,26)</tideline.jdk.range>
    <maven.compiler.release>25</maven.compiler.release>

    <!-- Below target; the profile `launcher` has a directory of its own. -->
    <tideline.classes>classes</tideline.classes>

    <!-- False in the modules that are published for applications. -->
    <tideline.internal>true</tideline.internal>
    <maven.deploy.skip>${tideline.internal}</maven.deploy.skip>

    <!-- Libraries. -->
    <awssdk.version>2.61.10</awssdk.version>
    <!-- What JRaft ${jraft.version} is built with. -->
    <bolt.version>1.6.12</bolt.version>
    <caffeine.version>3.3.1</caffeine.version>
    <cassandra-driver.version>4.19.4</cassandra-driver.version>
    <commons-io.version>2.22.0</commons-io.version>
    <!-- What gRPC and JRaft are overridden to: JRaft alone would bring 3.3.7, which needs sun.misc.Unsafe. -->
    <disruptor.version>4.0.0</disruptor.version>
    <!-- Also the version of the code generator, protoc-gen-grpc-java. -->
    <grpc.version>1.86.0</grpc.version>
    <!-- google.rpc.Status. -->
    <google.common.protos.version>2.85.0</google.common.protos.version>
    <gson.version>2.15.0</gson.version>
    <guava.version>33.8.0-jre</guava.version>
    <hdrhistogram.version>2.2.2</hdrhistogram.version>
    <!-- Folds what is indexed: if FormatConstantsTest fails with another version, raise Commit.FORMAT. -->
    <icu4j.version>79.1</icu4j.version>
    <jackson.version>2.23.1</jackson.version>
    <jctools.version>4.0.7</jctools.version>
    <java-diff-utils.version>4.18</java-diff-utils.version>
    <jedis.version>8.0.2</jedis.version>
    <jetty.version>12.1.16</jetty.version>
    <jraft.version>1.4.1</jraft.version>
    <jspecify.version>1.0.1</jspecify.version>
    <kafka.version>4.4.0</kafka.version>
    <lettuce.version>7.9.0.RELEASE</lettuce.version>
    <!-- Lit and uPlot, for the console; server/package.json names the same versions. -->
    <lit.version>3.3.2</lit.version>
    <lit-element.version>4.2.2</lit-element.version>
    <lit-html.version>3.3.2</lit-html.version>
    <lit-reactive-element.version>2.1.2</lit-reactive-element.version>
    <logback.version>1.6.10</logback.version>
    <lucene.version>10.6.1</lucene.version>
    <lz4.version>1.17.1</lz4.version>
    <micrometer.version>1.18.1</micrometer.version>
    <mongodb-driver.version>5.17.0</mongodb-driver.version>
    <!-- Shared by gRPC and Bolt, JRaft's transport. -->
    <netty.version>4.2.22.Final</netty.version>
    <nimbus.version>11.0</nimbus.version>
    <pcollections.version>6.0.0</pcollections.version>
    <picocli.version>4.7.7</picocli.version>
    <postgresql.version>42.7.15</postgresql.version>
    <protobuf.version>4.37.1</protobuf.version>
    <re2j.version>1.9</re2j.version>
    <rocksdbjni.version>11.14.0</rocksdbjni.version>
    <slf4j.version>2.0.20</slf4j.version>
    <snakeyaml.version>2.7</snakeyaml.version>
    <spring-ai.version>2.1.1</spring-ai.version>
    <spring-ai.session.version>2.1.0</spring-ai.session.version>
    <!-- The oldest line that the chat memory is for. -->
    <spring-ai-2.0.version>2.0.2</spring-ai-2.0.version>
    <!-- What Spring AI is built with. -->
    <spring-ai.boot.version>4.2.1</spring-ai.boot.version>
    <spring-ai.genai.version>2.7.0</spring-ai.genai.version>
    <spring-ai.anthropic.version>3.18.0</spring-ai.anthropic.version>
    <spring-ai.jackson.version>3.1.9</spring-ai.jackson.version>
    <spring-ai.reactor.version>3.9.1</spring-ai.reactor.version>
    <!-- The oldest of each line that the starter is for. -->
    <spring-boot-3.version>3.5.16</spring-boot-3.version>
    <spring-boot-4.version>4.0.11</spring-boot-4.version>
    <uplot.version>1.6.30</uplot.version>
    <zstd.version>1.6.0-3</zstd.version>

    <!-- Test libraries. -->
    <archunit.version>1.5.1</archunit.version>
    <assertj.version>3.27.7</assertj.version>
    <awaitility.version>4.4.1</awaitility.version>
    <jazzer.version>0.30.0</jazzer.version>
    <jmh.version>1.37</jmh.version>
    <junit.version>6.1.3</junit.version>
    <s3proxy.version>4.1.1</s3proxy.version>
    <tablestore.version>5.17.14</tablestore.version>
    <!-- What that SDK is built with. -->
    <tablestore.disruptor.version>3.4.4</tablestore.disruptor.version>

    <!-- javac's own JVM ends before the second compiler has paid for itself: so it takes half the CPU. -->
    <javac.jit>-J-XX:TieredStopAtLevel=1</javac.jit>
    <javac.collector>-J-XX:+UseSerialGC</javac.collector>
    <!-- A heap that begins small costs javac a fifth of its time. -->
    <javac.heap>-J-Xms768m</javac.heap>

    <!-- Compile-time checks. Lint is on but for two: `processing` counts annotations nobody claims, `path` a module's
         class directory that does not exist (integration-tests has only tests). -->
    <tideline.lint>-Xlint:all,-processing,-path</tideline.lint>
    <errorprone.version>2.54.0</errorprone.version>
    <nullaway.version>0.14.4</nullaway.version>
    <!-- Held: 2.0 lays out existing files differently. -->
    <google-java-format.version>1.36.1</google-java-format.version>
    <errorprone.nullness>-Xep:NullAway:ERROR -XepOpt:NullAway:OnlyNullMarked=true -XepOpt:NullAway:ExcludedFieldAnnotations=picocli.CommandLine.Mixin,picocli.CommandLine.Option,picocli.CommandLine.Parameters,picocli.CommandLine.ParentCommand,picocli.CommandLine.Spec</errorprone.nullness>
    <errorprone.threads>-Xep:DoubleCheckedLocking:ERROR -Xep:FutureReturnValueIgnored:ERROR -Xep:LockNotBeforeTry:ERROR -Xep:NonAtomicVolatileUpdate:ERROR -Xep:SynchronizeOnNonFinalField:ERROR -Xep:UnsynchronizedOverridesSynchronized:ERROR -Xep:WaitNotInLoop:ERROR</errorprone.threads>
    <errorprone.numbers>-Xep:IntLongMath:ERROR -Xep:NarrowCalculation:ERROR -Xep:OperatorPrecedence:ERROR</errorprone.numbers>
    <errorprone.slips>-Xep:ByteBufferBackingArray:ERROR -Xep:CatchAndPrintStackTrace:ERROR -Xep:ClassCanBeStatic:ERROR -Xep:DefaultCharset:ERROR -Xep:Finally:ERROR -Xep:MissingOverride:ERROR -Xep:ReferenceEquality:ERROR</errorprone.slips>
    <errorprone.unused>-Xep:UnusedMethod:ERROR -Xep:UnusedNestedClass:ERROR -Xep:UnusedVariable:ERROR</errorprone.unused>
    <!-- Error Prone's errors are errors. Of its warnings only those above count, as errors; the rest is off, for a
         warning that does not stop the build is noise and -Werror would stop it for taste. -->
    <errorprone.checks>-XepDisableAllWarnings ${errorprone.threads} ${errorprone.numbers} ${errorprone.slips} ${errorprone.unused}</errorprone.checks>

    <!-- Plugins. -->
    <assembly.plugin.version>3.8.0</assembly.plugin.version>
    <clean.plugin.version>3.5.0</clean.plugin.version>
    <!-- Held below 3.16, which warns in every build of a module without main code. -->
    <compiler.plugin.version>3.15.0</compiler.plugin.version>
    <dependency.plugin.version>3.11.0</dependency.plugin.version>
    <deploy.plugin.version>3.2.0</deploy.plugin.version>
    <gpg.plugin.version>3.2.8</gpg.plugin.version>
    <install.plugin.version>3.2.0</install.plugin.version>
    <japicmp.plugin.version>1.1.0</japicmp.plugin.version>
    <jar.plugin.version>3.5.1</jar.plugin.version>
    <javadoc.plugin.version>3.12.0</javadoc.plugin.version>
    <jdeb.plugin.version>1.15</jdeb.plugin.version>
    <resources.plugin.version>3.5.0</resources.plugin.version>
    <shade.plugin.version>3.6.2</shade.plugin.version>
    <site.plugin.version>3.22.0</site.plugin.version>
    <source.plugin.version>3.5.0</source.plugin.version>
    <spotless.plugin.version>3.12.0</spotless.plugin.version>
    <toolchains.plugin.version>3.3.0</toolchains.plugin.version>
    <enforcer.plugin.version>3.8.0</enforcer.plugin.version>
    <exec.plugin.version>3.8.1</exec.plugin.version>
    <protobuf.plugin.version>5.1.14</protobuf.plugin.version>
    <surefire.plugin.version>3.7.0</surefire.plugin.version>

    <!-- Tests: which tier runs (the profiles `slow` and `long` choose the others), and at which size, small or full.
         -Dseed=N, which repeats a randomised run, reaches the test JVM by itself, as every -D does. -->
    <skipTests>false</skipTests>
    <skipITs>${skipTests}</skipITs>
    <tideline.test.groups>!slow &amp; !long</tideline.test.groups>
    <tideline.scale>small</tideline.scale>
    <tideline.test.heap>1g</tideline.test.heap>
    <!-- The same on every machine, unlike the order of the file system. And the long tests of lsm-engine and tools begin
         early, beside the others. -->
    <tideline.test.order>alphabetical</tideline.test.order>
    <!-- A hung test JVM is killed after this long. -->
    <tideline.test.timeoutSeconds>900</tideline.test.timeoutSeconds>
    <!-- What tests print goes to target/*-reports/*-output.txt; failures are still shown in the build's log. -->
    <tideline.test.outputToFile>true</tideline.test.outputToFile>
    <!-- Most tests end before the second compiler has paid for itself: with both, they take nearly twice the CPU. -->
    <tideline.test.jit>-XX:TieredStopAtLevel=1</tideline.test.jit>
    <!-- Each test JVM loads thousands of classes for a few seconds of work. Nodes in processes of their own still
         verify them. With less room for classes and their code, the whole heap is collected whenever it must grow. -->
    <tideline.test.loading>-XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote -XX:MetaspaceSize=256m -XX:ReservedCodeCacheSize=240m</tideline.test.loading>
    <!-- Netty wraps the key of every TLS context in a key store that never leaves memory, by default with 10,000
         rounds of hashing. -->
    <tideline.test.keys>-Dkeystore.pkcs12.keyPbeIterationCount=1</tideline.test.keys>
    <!-- Buffers of the network: several nodes and their clients share a test JVM, and the first to start would give all
         of them its own small budget. -->
    <tideline.test.network>-Dio.netty.maxDirectMemory=134217728</tideline.test.network>
    <!-- Assertions on, but not in JRaft: it trips over its own while shutting down. Native access and Unsafe are
         for zstd, lz4 and Netty; the agent flag keeps the JVM quiet when a test tool attaches to itself. Bolt, JRaft's
         transport, logs with us instead of setting up log files of its own. -->
    <tideline.test.argLine>-ea -da:com.alipay.sofa... -Xmx${tideline.test.heap} -XX:+UseSerialGC ${tideline.test.jit} ${tideline.test.loading} ${tideline.test.keys} ${tideline.test.network} --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow -XX:+EnableDynamicAgentLoading -Dsofa.middleware.log.disable=true</tideline.test.argLine>
  </properties>

  <dependencyManagement>
    <dependencies>
      <!-- Our own. -->
      <dependency>
        <groupId>io.tideline</groupId>
        <artifactId>tideline-proto</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tideline</groupId>
        <artifactId>tideline-client</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tideline</groupId>
        <artifactId>tideline-client-core</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tideline</groupId>
        <artifactId>tideline-lsm-engine</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tideline</groupId>
        <artifactId>tideline-lsm-engine</artifactId>
        <version>${project.version}</version>
        <type>test-jar</type>
        <scope>test</scope>
      </dependency>
      <dependency>
        <groupId>io.tideline</groupId>
        <artifactId>tideline-jraft</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tideline</groupId>
        <artifactId>tideline-partition-manager</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tideline</groupId>
        <artifactId>tideline-server</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tideline</groupId>
        <artifactId>tideline-server</artifactId>
        <version>${project.version}</version>
        <type>test-jar</type>
        <scope>test</scope>
      </dependency>
      <dependency>
        <groupId>io.tideline</groupId>
        <artifactId>tideline-tools</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tideline</groupId>
        <artifactId>tideline-tools</artifactId>
        <version>${project.version}</version>
        <type>test-jar</type>
        <scope>test</scope>
      </dependency>
      <dependency>
        <groupId>io.tideline</groupId>
        <artifactId>tideline-lab</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tideline</groupId>
        <artifactId>tideline-worlds</artifactId>
        <version>${project.version}</version>
      </dependency>

      <!-- Families with a bill of materials. -->
      <dependency>
        <groupId>com.google.protobuf</groupId>
        <artifactId>protobuf-bom</artifactId>
        <version>${protobuf.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.grpc</groupId>
        <artifactId>grpc-bom</artifactId>
        <version>${grpc.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.netty</groupId>
        <artifactId>netty-bom</artifactId>
        <version>${netty.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>com.fasterxml.jackson</groupId>
        <artifactId>jackson-bom</artifactId>
        <version>${jackson.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.micrometer</groupId>
        <artifactId>micrometer-bom</artifactId>
        <version>${micrometer.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.eclipse.jetty</groupId>
        <artifactId>jetty-bom</artifactId>
        <version>${jetty.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>slf4j-bom</artifactId>
        <version>${slf4j.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>software.amazon.awssdk</groupId>
        <artifactId>bom</artifactId>
        <version>${awssdk.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>${junit.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.assertj</groupId>
        <artifactId>assertj-bom</artifactId>
        <version>${assertj.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>

      <!-- Single libraries. -->
      <dependency>
        <groupId>at.yawk.lz4</groupId>
        <artifactId>lz4-java</artifactId>
        <version>${lz4.version}</version>
      </dependency>
      <dependency>
        <groupId>ch.qos.logback</groupId>
        <artifactId>logback-classic</artifactId>
        <version>${logback.version}</version>
      </dependency>
      <dependency>
        <groupId>ch.qos.logback</groupId>
        <artifactId>logback-core</artifactId>
        <version>${logback.version}</version>
      </dependency>
      <dependency>
        <groupId>com.github.ben-manes.caffeine</groupId>
        <artifactId>caffeine</artifactId>
        <version>${caffeine.version}</version>
      </dependency>
      <dependency>
        <groupId>com.nimbusds</groupId>
        <artifactId>nimbus-jose-jwt</artifactId>
        <version>${nimbus.version}</version>
      </dependency>
      <dependency>
        <groupId>com.github.luben</groupId>
        <artifactId>zstd-jni</artifactId>
        <version>${zstd.version}</version>
      </dependency>
      <!-- The WebJars name their dependencies by ranges, and some that only Node.js needs. -->
      <dependency>
        <groupId>org.webjars.npm</groupId>
        <artifactId>lit</artifactId>
        <version>${lit.version}</version>
        <exclusions>
          <exclusion>
            <groupId>*</groupId>
            <artifactId>*</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>org.webjars.npm</groupId>
        <artifactId>lit-element</artifactId>
        <version>${lit-element.version}</version>
        <exclusions>
          <exclusion>
            <groupId>*</groupId>
            <artifactId>*</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>org.webjars.npm</groupId>
        <artifactId>lit-html</artifactId>
        <version>${lit-html.version}</version>
        <exclusions>
          <exclusion>
            <groupId>*</groupId>
            <artifactId>*</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>org.webjars.npm</groupId>
        <artifactId>lit__reactive-element</artifactId>
        <version>${lit-reactive-element.version}</version>
        <exclusions>
          <exclusion>
            <groupId>*</groupId>
            <artifactId>*</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>org.webjars.npm</groupId>
        <artifactId>uplot</artifactId>
        <version>${uplot.version}</version>
      </dependency>
      <dependency>
        <groupId>com.google.guava</groupId>
        <artifactId>guava</artifactId>
        <version>${guava.version}</version>
      </dependency>
      <dependency>
        <groupId>com.google.re2j</groupId>
        <artifactId>re2j</artifactId>
        <version>${re2j.version}</version>
      </dependency>
      <dependency>
        <groupId>com.google.api.grpc</groupId>
        <artifactId>proto-google-common-protos</artifactId>
        <version>${google.common.protos.version}</version>
      </dependency>
      <dependency>
        <groupId>com.lmax</groupId>
        <artifactId>disruptor</artifactId>
        <version>${disruptor.version}</version>
      </dependency>
      <dependency>
        <groupId>org.pcollections</groupId>
        <artifactId>pcollections</artifactId>
        <version>${pcollections.version}</version>
      </dependency>
      <dependency>
        <groupId>commons-io</groupId>
        <artifactId>commons-io</artifactId>
        <version>${commons-io.version}</version>
      </dependency>
      <dependency>
        <groupId>com.ibm.icu</groupId>
        <artifactId>icu4j</artifactId>
        <version>${icu4j.version}</version>
      </dependency>
      <dependency>
        <groupId>org.yaml</groupId>
        <artifactId>snakeyaml</artifactId>
        <version>${snakeyaml.version}</version>
      </dependency>
      <dependency>
        <groupId>info.picocli</groupId>
        <artifactId>picocli</artifactId>
        <version>${picocli.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.lucene</groupId>
        <artifactId>lucene-core</artifactId>
        <version>${lucene.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.lucene</groupId>
        <artifactId>lucene-analysis-common</artifactId>
        <version>${lucene.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.lucene</groupId>
        <artifactId>lucene-memory</artifactId>
        <version>${lucene.version}</version>
      </dependency>
      <dependency>
        <groupId>org.hdrhistogram</groupId>
        <artifactId>HdrHistogram</artifactId>
        <version>${hdrhistogram.version}</version>
      </dependency>
      <dependency>
        <groupId>org.jctools</groupId>
        <artifactId>jctools-core</artifactId>
        <version>${jctools.version}</version>
      </dependency>
      <dependency>
        <groupId>org.jspecify</groupId>
        <artifactId>jspecify</artifactId>
        <version>${jspecify.version}</version>
      </dependency>
      <!-- The peer in engine benchmarks; for tools/lab only, which is not shipped. -->
      <dependency>
        <groupId>org.rocksdb</groupId>
        <artifactId>rocksdbjni</artifactId>
        <version>${rocksdbjni.version}</version>
      </dependency>
      <!-- The clients of the peers in `bench peers`; for tools/lab only, too. -->
      <dependency>
        <groupId>io.lettuce</groupId>
        <artifactId>lettuce-core</artifactId>
        <version>${lettuce.version}</version>
        <exclusions>
          <!-- It runs on gRPC's Netty. -->
          <exclusion>
            <groupId>io.netty</groupId>
            <artifactId>*</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>org.apache.cassandra</groupId>
        <artifactId>java-driver-core</artifactId>
        <version>${cassandra-driver.version}</version>
        <exclusions>
          <!-- As Lettuce. -->
          <exclusion>
            <groupId>io.netty</groupId>
            <artifactId>*</artifactId>
          </exclusion>
          <!-- For a native clock and for metrics, which are not used. -->
          <exclusion>
            <groupId>com.github.jnr</groupId>
            <artifactId>jnr-posix</artifactId>
          </exclusion>
          <exclusion>
            <groupId>io.dropwizard.metrics</groupId>
            <artifactId>metrics-core</artifactId>
          </exclusion>
          <!-- Lettuce brings a newer one. -->
          <exclusion>
            <groupId>org.reactivestreams</groupId>
            <artifactId>reactive-streams</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>org.mongodb</groupId>
        <artifactId>mongodb-driver-bom</artifactId>
        <version>${mongodb-driver.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.postgresql</groupId>
        <artifactId>postgresql</artifactId>
        <version>${postgresql.version}</version>
        <exclusions>
          <!-- Only annotations. -->
          <exclusion>
            <groupId>org.checkerframework</groupId>
            <artifactId>checker-qual</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>redis.clients</groupId>
        <artifactId>jedis</artifactId>
        <version>${jedis.version}</version>
        <exclusions>
          <!-- Lettuce brings a newer one. -->
          <exclusion>
            <groupId>redis.clients.authentication</groupId>
            <artifactId>redis-authx-core</artifactId>
          </exclusion>
        </exclusions>
      </dependency>

      <!-- Not ours by choice: the newest of what the libraries above ask for. -->
      <dependency>
        <groupId>com.google.code.gson</groupId>
        <artifactId>gson</artifactId>
        <version>${gson.version}</version>
      </dependency>
      <dependency>
        <groupId>com.google.errorprone</groupId>
        <artifactId>error_prone_annotations</artifactId>
        <version>${errorprone.version}</version>
      </dependency>

      <!-- Test libraries. -->
      <dependency>
        <groupId>com.code-intelligence</groupId>
        <artifactId>jazzer-junit</artifactId>
        <version>${jazzer.version}</version>
      </dependency>
      <dependency>
        <groupId>com.tngtech.archunit</groupId>
        <artifactId>archunit</artifactId>
        <version>${archunit.version}</version>
      </dependency>
      <dependency>
        <groupId>com.aliyun.openservices</groupId>
        <artifactId>tablestore</artifactId>
        <version>${tablestore.version}</version>
        <scope>test</scope>
      </dependency>
      <dependency>
        <groupId>org.awaitility</groupId>
        <artifactId>awaitility</artifactId>
        <version>${awaitility.version}</version>
      </dependency>
      <dependency>
        <groupId>org.openjdk.jmh</groupId>
        <artifactId>jmh-core</artifactId>
        <version>${jmh.version}</version>
      </dependency>
      <dependency>
        <groupId>org.openjdk.jmh</groupId>
        <artifactId>jmh-generator-annprocess</artifactId>
        <version>${jmh.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <outputDirectory>${project.build.directory}/${tideline.classes}</outputDirectory>

    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>${spotless.plugin.version}</version>
          <configuration>
            <java>
              <includes>
                <include>src/*/java/**/*.java</include>
              </includes>
              <googleJavaFormat>
                <version>${google-java-format.version}</version>
              </googleJavaFormat>
            </java>
          </configuration>
        </plugin>
        <!-- Programs keep working: a module with a public API compares it with the jar of the last release. A break
             needs an `exclude` below `parameter`, and BreaksTest demands that the changelog names it. -->
        <plugin>
          <groupId>com.github.siom79.japicmp</groupId>
          <artifactId>japicmp-maven-plugin</artifactId>
          <version>${japicmp.plugin.version}</version>
          <configuration>
            <parameter>
              <accessModifier>protected</accessModifier>
              <onlyModified>true</onlyModified>
              <ignoreMissingOldVersion>false</ignoreMissingOldVersion>
              <excludes>
                <exclude>io.tideline.client.BatchingOptions#BatchingOptions(java.time.Duration,int,int,int,long,java.time.Duration,java.time.Duration)</exclude>
                <exclude>io.tideline.client.ClusterEvents#ClusterEvents(java.util.List,boolean,java.util.List,java.util.List)</exclude>
                <exclude>io.tideline.client.ClusterEvents#tooOldNodeIds()</exclude>
                <exclude>io.tideline.client.Conversation</exclude>
                <exclude>io.tideline.client.ConversationChange$Builder#close()</exclude>
                <exclude>io.tideline.client.ConversationChange$Builder#dissolve()</exclude>
                <exclude>io.tideline.client.ConversationChange$Builder#requestId(java.lang.String)</exclude>
                <exclude>io.tideline.client.ConversationHistory#requireMemberExtras()</exclude>
                <exclude>io.tideline.client.ConversationHistory#requireTimers(io.tideline.client.Identifier)</exclude>
                <exclude>io.tideline.client.ConversationListSpec#withMembershipFilter(io.tideline.client.Filter)</exclude>
                <exclude>io.tideline.client.ConversationListSpec#withMessageFilter(io.tideline.client.Filter)</exclude>
                <exclude>io.tideline.client.ConversationListSpec#withUnreadFilter(io.tideline.client.Filter)</exclude>
                <exclude>io.tideline.client.ConversationRange#after(long)</exclude>
                <exclude>io.tideline.client.ConversationRange#all()</exclude>
                <exclude>io.tideline.client.ConversationRow</exclude>
                <exclude>io.tideline.client.ConversationView#lastMessageTtl()</exclude>
                <exclude>io.tideline.client.Coverage#Coverage(io.tideline.client.CoverageStatus,long,long,long,boolean,boolean)</exclude>
                <exclude>io.tideline.client.CursorClient#unread(java.lang.String,java.lang.String,java.util.Collection,io.tideline.client.UnreadFilter)</exclude>
                <exclude>io.tideline.client.CursorClient#unreadAsync(java.lang.String,java.lang.String,java.util.Collection,io.tideline.client.UnreadFilter)</exclude>
                <exclude>io.tideline.client.DeviceEvent#fullEntry()</exclude>
                <exclude>io.tideline.client.DeviceEvent#isWithheld()</exclude>
                <exclude>io.tideline.client.DeviceEvent#ttl()</exclude>
                <exclude>io.tideline.client.DeviceEvent#type()</exclude>
                <exclude>io.tideline.client.DeviceEvent$Type</exclude>
                <exclude>io.tideline.client.DeviceOptions#withMessages(io.tideline.client.Filter)</exclude>
                <exclude>io.tideline.client.DeviceState#fullMessages(java.lang.String)</exclude>
                <exclude>io.tideline.client.Entry</exclude>
                <exclude>io.tideline.client.EntryClient</exclude>
                <exclude>io.tideline.client.FeedItem#fullEntry()</exclude>
                <exclude>io.tideline.client.FeedSpec#withFilter(io.tideline.client.Filter)</exclude>
                <exclude>io.tideline.client.FeedSpec#withMembershipFilter(io.tideline.client.Filter)</exclude>
                <exclude>io.tideline.client.FieldChange$Builder#requestId(java.lang.String)</exclude>
                <exclude>io.tideline.client.Filter#prefix(java.lang.String,java.lang.String)</exclude>
                <exclude>io.tideline.client.FullEntry</exclude>
                <exclude>io.tideline.client.FullPage</exclude>
                <exclude>io.tideline.client.HistoryPage#fullEntries()</exclude>
                <exclude>io.tideline.client.HistoryPage#isWithheld(io.tideline.client.Entry)</exclude>
                <exclude>io.tideline.client.HistoryPage#ttl(io.tideline.client.Entry)</exclude>
                <exclude>io.tideline.client.HistorySpec#withFilter(io.tideline.client.Filter)</exclude>
                <exclude>io.tideline.client.InboxBatch</exclude>
                <exclude>io.tideline.client.InboxEvent</exclude>
                <exclude>io.tideline.client.InboxReference#copyOf(io.tideline.client.Identifier,long)</exclude>
                <exclude>io.tideline.client.InboxReference#noticeOf(io.tideline.client.Identifier,long)</exclude>
                <exclude>io.tideline.client.InboxState</exclude>
                <exclude>io.tideline.client.InboxSync</exclude>
                <exclude>io.tideline.client.InboxSyncSpec</exclude>
                <exclude>io.tideline.client.JobList#JobList(java.util.List,boolean,java.util.List,java.util.List)</exclude>
                <exclude>io.tideline.client.JobList#tooOldNodeIds()</exclude>
                <exclude>io.tideline.client.ListOptions#asDelivered()</exclude>
                <exclude>io.tideline.client.ListOptions#withFilter(io.tideline.client.Filter)</exclude>
                <exclude>io.tideline.client.ListOptions#withMessages(io.tideline.client.Filter)</exclude>
                <exclude>io.tideline.client.MemberChange$Builder#requestId(java.lang.String)</exclude>
                <exclude>io.tideline.client.Membership</exclude>
                <exclude>io.tideline.client.Messenger#conversations(java.lang.String,io.tideline.client.Filter)</exclude>
                <exclude>io.tideline.client.Messenger#react(java.lang.String,long,java.lang.String,java.lang.String)</exclude>
                <exclude>io.tideline.client.Messenger#rows(java.lang.String,io.tideline.client.ListOptions)</exclude>
                <exclude>io.tideline.client.Messenger#unreact(java.lang.String,long,java.lang.String,java.lang.String)</exclude>
                <exclude>io.tideline.client.Messenger#unread(java.lang.String,io.tideline.client.Filter)</exclude>
                <exclude>io.tideline.client.MetaBatch#requestId()</exclude>
                <exclude>io.tideline.client.MetaBatch$Builder#requestId(java.lang.String)</exclude>
                <exclude>io.tideline.client.NodeInfo#NodeInfo(java.lang.String,java.lang.String,java.lang.String,java.lang.String,boolean)</exclude>
                <exclude>io.tideline.client.NodeStatus#NodeStatus(java.lang.String,java.lang.String,java.lang.String,java.time.Instant,java.time.Duration,long,long,long,long,int,long,long,long,int,int)</exclude>
                <exclude>io.tideline.client.Page</exclude>
                <exclude>io.tideline.client.PartitionInfo#PartitionInfo(long,java.lang.String,java.lang.String,java.lang.String,long,long,java.util.List,java.lang.String)</exclude>
                <exclude>io.tideline.client.PartitionStatus#PartitionStatus(java.lang.String,io.tideline.client.PartitionInfo,java.lang.String,long,long,long,long,long,int,java.lang.String,java.util.List,int)</exclude>
                <exclude>io.tideline.client.Removal#isKnown()</exclude>
                <exclude>io.tideline.client.RosterSpec#withFilter(io.tideline.client.Filter)</exclude>
                <exclude>io.tideline.client.ScanSpec$Builder#filter(io.tideline.client.Filter)</exclude>
                <exclude>io.tideline.client.StoreClient#annotations(java.lang.String)</exclude>
                <exclude>io.tideline.client.StoreClient#changeRetention(java.lang.String)</exclude>
                <exclude>io.tideline.client.StoreClient#coldAfter(java.lang.String)</exclude>
                <exclude>io.tideline.client.StoreClient#delivery(java.lang.String)</exclude>
                <exclude>io.tideline.client.StoreClient#hasTimeIds(java.lang.String)</exclude>
                <exclude>io.tideline.client.StoreOptions#StoreOptions(io.tideline.client.SequenceMode,java.util.Optional,java.util.OptionalLong,java.util.OptionalLong,io.tideline.client.StorageType,int,java.time.Duration)</exclude>
                <exclude>io.tideline.client.CursorClient#unreadMessages(java.lang.String,java.lang.String,java.util.Collection)</exclude>
                <exclude>io.tideline.client.CursorClient#unreadMessagesAsync(java.lang.String,java.lang.String,java.util.Collection)</exclude>
                <exclude>io.tideline.client.DeliverySpec#withMatchFields(java.util.List)</exclude>
                <exclude>io.tideline.client.StoreSettings#noDelivery()</exclude>
                <exclude>io.tideline.client.TidelineClient#entries()</exclude>
                <exclude>io.tideline.client.TidelineClient#inboxSync(io.tideline.client.InboxSyncSpec,io.tideline.client.InboxState)</exclude>
                <exclude>io.tideline.client.Unread#Unread(long,long,long)</exclude>
                <exclude>io.tideline.client.UnreadFilter</exclude>
              </excludes>
              <breakBuildOnBinaryIncompatibleModifications>true</breakBuildOnBinaryIncompatibleModifications>
              <breakBuildOnSourceIncompatibleModifications>true</breakBuildOnSourceIncompatibleModifications>
            </parameter>
          </configuration>
          <executions>
            <execution>
              <id>api-of-last-release</id>
              <phase>verify</phase>
              <goals>
                <goal>cmp</goal>
              </goals>
              <configuration>
                <oldVersion>
                  <file>
                    <path>${project.basedir}/src/released/0.7.0.jar</path>
                  </file>
                </oldVersion>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>io.github.ascopes</groupId>
          <artifactId>protobuf-maven-plugin</artifactId>
          <version>${protobuf.plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-clean-plugin</artifactId>
          <version>${clean.plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>${compiler.plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-dependency-plugin</artifactId>
          <version>${dependency.plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-deploy-plugin</artifactId>
          <version>${deploy.plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-enforcer-plugin</artifactId>
          <version>${enforcer.plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-failsafe-plugin</artifactId>
          <version>${surefire.plugin.version}</version>
          <configuration>
            <groups>${tideline.test.groups}</groups>
            <failIfNoSpecifiedTests>false</failIfNoSpecifiedTests>
            <!-- These tests start nodes as processes, so the buffers are their clients' alone. Some hold 400 MB at once. -->
            <argLine>${tideline.test.argLine} -Dio.netty.maxDirectMemory=1073741824</argLine>
            <forkedProcessTimeoutInSeconds>${tideline.test.timeoutSeconds}</forkedProcessTimeoutInSeconds>
            <runOrder>${tideline.test.order}</runOrder>
            <redirectTestOutputToFile>${tideline.test.outputToFile}</redirectTestOutputToFile>
            <trimStackTrace>false</trimStackTrace>
            <systemPropertyVariables>
              <tideline.scale>${tideline.scale}</tideline.scale>
            </systemPropertyVariables>
          </configuration>
          <executions>
            <execution>
              <goals>
                <goal>integration-test</goal>
                <goal>verify</goal>
              </goals>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-install-plugin</artifactId>
          <version>${install.plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-jar-plugin</artifactId>
          <version>${jar.plugin.version}</version>
          <configuration>
            <archive>
              <manifest>
                <!-- The version that the command line and the nodes report. -->
                <addDefaultImplementationEntries>true</addDefaultImplementationEntries>
              </manifest>
            </archive>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-resources-plugin</artifactId>
          <version>${resources.plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-shade-plugin</artifactId>
          <version>${shade.plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-site-plugin</artifactId>
          <version>${site.plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-source-plugin</artifactId>
          <version>${source.plugin.version}</version>
          <executions>
            <execution>
              <id>sources</id>
              <goals>
                <goal>jar-no-fork</goal>
              </goals>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>${surefire.plugin.version}</version>
          <configuration>
            <groups>${tideline.test.groups}</groups>
            <failIfNoSpecifiedTests>false</failIfNoSpecifiedTests>
            <argLine>${tideline.test.argLine}</argLine>
            <forkedProcessTimeoutInSeconds>${tideline.test.timeoutSeconds}</forkedProcessTimeoutInSeconds>
            <runOrder>${tideline.test.order}</runOrder>
            <redirectTestOutputToFile>${tideline.test.outputToFile}</redirectTestOutputToFile>
            <trimStackTrace>false</trimStackTrace>
            <systemPropertyVariables>
              <tideline.scale>${tideline.scale}</tideline.scale>
            </systemPropertyVariables>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-toolchains-plugin</artifactId>
          <version>${toolchains.plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>exec-maven-plugin</artifactId>
          <version>${exec.plugin.version}</version>
        </plugin>
      </plugins>
    </pluginManagement>

    <plugins>
      <!-- The lab is no module of the plain build, but `mvn clean` is expected to clean it. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-clean-plugin</artifactId>
        <inherited>false</inherited>
        <configuration>
          <filesets>
            <fileset>
              <directory>tools/lab/target</directory>
            </fileset>
          </filesets>
        </configuration>
      </plugin>
      <!-- Published modules name this POM as their parent. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-deploy-plugin</artifactId>
        <inherited>false</inherited>
        <configuration>
          <skip>false</skip>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <id>house-rules</id>
            <goals>
              <goal>enforce</goal>
            </goals>
            <configuration>
              <rules>
                <requireMavenVersion>
                  <version>[3.10,)</version>
                </requireMavenVersion>
                <requireJavaVersion>
                  <version>[17,)</version>
                  <message>Maven itself must run on Java 17 or newer; the code is then compiled and tested with an installed JDK 25.</message>
                </requireJavaVersion>
                <requirePluginVersions/>
                <requireUpperBoundDeps/>
                <banDuplicatePomDependencyVersions/>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- Not marked as thread-safe, for it writes a cache of JDKs. This POM has done that before modules are built in
           parallel, so .mvn/jvm.config turns the warning off. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-toolchains-plugin</artifactId>
        <executions>
          <execution>
            <!-- Without a JDK 25 on this machine the build stops here; the name is the message. -->
            <id>a-JDK-25-must-be-installed</id>
            <goals>
              <goal>select-jdk-toolchain</goal>
            </goals>
            <configuration>
              <version>${tideline.jdk.range}</version>
              <!-- Also where Maven runs on a fitting one: other plugins would take the java on the PATH instead. -->
              <useJdk>Never</useJdk>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <parameters>true</parameters>
          <showWarnings>true</showWarnings>
          <!-- Forked, so that javac gets the -J options whatever JVM runs Maven. -->
          <fork>true</fork>
          <compilerArgs>
            <arg>${tideline.lint}</arg>
            <arg>-Werror</arg>
            <arg>${javac.jit}</arg>
            <arg>${javac.collector}</arg>
            <arg>${javac.heap}</arg>
            <!-- What Error Prone needs, where it runs. -->
            <arg>-XDcompilePolicy=simple</arg>
            <arg>--should-stop=ifError=FLOW</arg>
            <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.api=ALL-UNNAMED</arg>
            <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.file=ALL-UNNAMED</arg>
            <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.main=ALL-UNNAMED</arg>
            <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.model=ALL-UNNAMED</arg>
            <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.parser=ALL-UNNAMED</arg>
            <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.processing=ALL-UNNAMED</arg>
            <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.tree=ALL-UNNAMED</arg>
            <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.util=ALL-UNNAMED</arg>
            <arg>-J--add-opens=jdk.compiler/com.sun.tools.javac.code=ALL-UNNAMED</arg>
            <arg>-J--add-opens=jdk.compiler/com.sun.tools.javac.comp=ALL-UNNAMED</arg>
          </compilerArgs>
        </configuration>
        <executions>
          <execution>
            <id>default-compile</id>
            <configuration>
              <compilerArgs combine.children="append">
                <arg>-Xplugin:ErrorProne ${errorprone.checks} ${errorprone.nullness} -XepExcludedPaths:.*/target/generated-sources/.*</arg>
              </compilerArgs>
              <annotationProcessorPaths>
                <path>
                  <groupId>com.google.errorprone</groupId>
                  <artifactId>error_prone_core</artifactId>
                  <version>${errorprone.version}</version>
                </path>
                <path>
                  <groupId>com.uber.nullaway</groupId>
                  <artifactId>nullaway</artifactId>
                  <version>${nullaway.version}</version>
                </path>
              </annotationProcessorPaths>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>declared-is-used</id>
            <goals>
              <goal>analyze-only</goal>
            </goals>
            <configuration>
              <failOnWarning>true</failOnWarning>
              <ignoreNonCompile>true</ignoreNonCompile>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- The formatter runs inside Maven's own JVM and reads Java 25 only there. `mvn spotless:apply` repairs. -->
    <profile>
      <id>format</id>
      <activation>
        <jdk>[25,)</jdk>
      </activation>
      <build>
        <plugins>
          <plugin>
            <groupId>com.diffplug.spotless</groupId>
            <artifactId>spotless-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>formatted</id>
                <phase>verify</phase>
                <goals>
                  <goal>check</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>

    <!-- Adds the benchmarks, torture and the simulator, with the libraries of their peers. -->
    <profile>
      <id>lab</id>
      <modules>
        <module>tools/lab</module>
      </modules>
    </profile>

    <!-- What the gate adds to the plain build: the tests tagged `slow`, and the lab, which some of them run. What the
         plain build checks is not checked again. -->
    <profile>
      <id>slow</id>
      <modules>
        <module>tools/lab</module>
      </modules>
      <properties>
        <tideline.test.groups>slow &amp; !long</tideline.test.groups>
        <tideline.test.timeoutSeconds>3600</tideline.test.timeoutSeconds>
        <japicmp.skip>true</japicmp.skip>
        <mdep.analyze.skip>true</mdep.analyze.skip>
        <spotless.check.skip>true</spotless.check.skip>
      </properties>
    </profile>

    <!-- Together with `slow`: the tests tagged `long` instead, and those of the lab. .ci/long runs them in shards. -->
    <profile>
      <id>long</id>
      <properties>
        <tideline.test.groups>long</tideline.test.groups>
        <tideline.test.timeoutSeconds>14400</tideline.test.timeoutSeconds>
      </properties>
    </profile>

    <!-- The build of tools/bin/tideline, which runs Maven on a fitting JDK: only what running needs. Its classes have a
         directory of their own, so that `mvn verify` does not take them for checked. -->
    <profile>
      <id>launcher</id>
      <properties>
        <tideline.classes>unchecked-classes</tideline.classes>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <executions>
              <execution><id>default-compile</id><phase>none</phase></execution>
              <execution><id>default-testCompile</id><phase>none</phase></execution>
              <execution>
                <id>unchecked</id>
                <goals>
                  <goal>compile</goal>
                </goals>
                <configuration>
                  <!-- One javac for all modules warms up once. -->
                  <fork>false</fork>
                  <proc>none</proc>
                  <showWarnings>false</showWarnings>
                  <compilerArgs combine.self="override"/>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-enforcer-plugin</artifactId>
            <executions>
              <execution><id>house-rules</id><phase>none</phase></execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-jar-plugin</artifactId>
            <executions>
              <execution><id>test-fixtures</id><phase>none</phase></execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-resources-plugin</artifactId>
            <executions>
              <execution><id>default-testResources</id><phase>none</phase></execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-surefire-plugin</artifactId>
            <executions>
              <execution><id>default-test</id><phase>none</phase></execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-toolchains-plugin</artifactId>
            <executions>
              <execution><id>a-JDK-25-must-be-installed</id><phase>none</phase></execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>

    <!-- Error Prone on tests, but for the files that the property matches; .ci/common sets it. -->
    <profile>
      <id>lint-tests</id>
      <activation>
        <property>
          <name>tideline.lint.excluded</name>
        </property>
      </activation>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <executions>
              <execution>
                <id>default-testCompile</id>
                <configuration>
                  <compilerArgs combine.children="append">
                    <arg>-Xplugin:ErrorProne ${errorprone.checks} -XepExcludedPaths:${tideline.lint.excluded}</arg>
                  </compilerArgs>
                  <annotationProcessorPaths>
                    <path>
                      <groupId>com.google.errorprone</groupId>
                      <artifactId>error_prone_core</artifactId>
                      <version>${errorprone.version}</version>
                    </path>
                  </annotationProcessorPaths>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>

    <!-- What a release has beside jars: their Javadoc here, the packages of the program in tools. -->
    <profile>
      <id>packages</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-javadoc-plugin</artifactId>
            <version>${javadoc.plugin.version}</version>
            <executions>
              <execution>
                <goals>
                  <goal>jar</goal>
                </goals>
                <configuration>
                  <skip>${tideline.internal}</skip>
                  <doclint>all,-missing</doclint>
                  <quiet>true</quiet>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>

    <!-- Signs what is deployed, with the default key of gpg. -->
    <profile>
      <id>sign</id>
      <properties>
        <tideline.addresses>${project.url} ${project.scm.url} ${project.scm.connection}</tideline.addresses>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-enforcer-plugin</artifactId>
            <executions>
              <execution>
                <id>has-a-home</id>
                <goals>
                  <goal>enforce</goal>
                </goals>
                <configuration>
                  <rules>
                    <requireProperty>
                      <property>tideline.addresses</property>
                      <regex>(?!.*example\.org).*</regex>
                      <regexMessage>Write the project's addresses into url and scm of pom.xml and client/bom/pom.xml first.</regexMessage>
                    </requireProperty>
                  </rules>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-gpg-plugin</artifactId>
            <version>${gpg.plugin.version}</version>
            <executions>
              <execution>
                <goals>
                  <goal>sign</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>

    <!-- At the full size tests run long enough for the second compiler. -->
    <profile>
      <id>full-scale</id>
      <activation>
        <property>
          <name>tideline.scale</name>
          <value>full</value>
        </property>
      </activation>
      <properties>
        <tideline.test.jit>-XX:+TieredCompilation</tideline.test.jit>
      </properties>
    </profile>
  </profiles>
</project>
