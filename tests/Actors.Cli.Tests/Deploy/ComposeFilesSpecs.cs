using Actors.Deploy;
using Actors.Deploy.Compose;
using Actors.JobSpec;

namespace Actors.Cli.Tests.Deploy;

/// <summary>Which files of a compose project are read, and what they mean together.</summary>
public sealed class ComposeFilesSpecs : TestCompose
{
    [Fact]
    public void An_override_file_merges_variables_by_name_mounts_by_path_and_replaces_commands()
    {
        Write("compose.override.yml", Service("""
            environment: { B: two, C: !reset null }
                command: [b]
                ports: ["81:81"]
                volumes: ["second:/data"]
                dns: !override [10.0.0.2]
                user: !reset null
            volumes: { second: }
            """));
        var group = Valid(Service("""
            environment: [A=one, B=one, C=one]
                command: [a]
                ports: ["80:80"]
                volumes: ["first:/data/"]
                dns: 10.0.0.1
                user: nobody
            volumes: { first: }
            """)).Job.TaskGroups[0];

        Assert.Equal(["one", "two"], group.Tasks[0].Env.Values);
        Assert.Equal([80, 81], group.Networks[0].DynamicPorts.Select(port => port.To));
        Assert.Equal(("b", ""), (group.Tasks[0].Config["args"].AsList().Single().ToText(), group.Tasks[0].User));
        Assert.Equal(("shop--second", "10.0.0.2"), (group.Volumes.Keys.Single(), group.Networks[0].Dns!.Servers.Single()));
    }

    [Fact]
    public void Flags_win_over_COMPOSE_FILE_and_that_over_the_override_file()
    {
        Write("compose.override.yaml", Service("user: override"));
        Write("live.yaml", "name: live\n" + Service("user: $COMPOSE_PROJECT_NAME"));
        Write(".env", "COMPOSE_PATH_SEPARATOR=,\nCOMPOSE_FILE=compose.yaml,live.yaml");
        Write("other.env", "WHO=other");
        Assert.Equal("live", TaskOf("user: $WHO\nname: main").User);

        var path = Folder.At("compose.yaml");
        Assert.Equal("main", ComposeFile.Read(path, File.ReadAllText, _ => null).NameOfMainFile);
        var file = ComposeFile.Read(path, File.ReadAllText, _ => null, new ComposeOptions([path], [Folder.At("other.env")], "mine"));
        Assert.Equal(("mine", "other"), (file.Name, ComposeJob.Create(file, Target).Job.TaskGroups[0].Tasks[0].User));
    }

    [Fact]
    public void Included_and_extended_files_have_their_own_folders()
    {
        Write("mail/compose.yaml", "services: { mail: { image: 'mail:${TAG}-${SET}' } }");
        Write("mail/.env", "TAG=7\nSET=no");
        Write("common/base.yaml", "services: { root: { env_file: base.env }, base: { extends: root, environment: [B=base, C=base] } }");
        Write("common/base.env", "A=file");

        var result = Valid("include: [mail/compose.yaml]\n" + Service("extends: { file: common/base.yaml, service: base }\n    environment: { C: own }"));

        Assert.Equal("mail:7-yes", result.Images["mail"]);
        Assert.Equal(["file", "base", "own"], result.Job.TaskGroups[1].Tasks[0].Env.Values);
    }

    [Theory]
    [InlineData("include: [compose.yaml]", "files include each other")]
    [InlineData("include: [other.yaml]", "there is no file other.yaml")]
    [InlineData("services: { a: { extends: b }, b: { extends: a } }", "services extend each other")]
    [InlineData("services: { a: { extends: b } }", "has no service \"b\"")]
    public void A_wrong_reference_is_named_with_its_line(string text, string problem) =>
        Assert.Matches($"(?s){problem}.*compose.yaml:1:", Assert.Throws<DeployException>(() => Create(text)).Message);

    [Theory]
    [InlineData("ASPNETCORE_HTTP_PORTS=8080, ASPNETCORE_HTTPS_PORTS=8081", "'5000:8080', '5001:8081'", "8080", 8080)]
    [InlineData("'ASPNETCORE_URLS=https://+:443;http://+:80'", "'5001:443'", "http://+:80", 80)]
    [InlineData("'ASPNETCORE_URLS=https://+:7000'", "'5001:7000'", "http://+:7000", 7000)]
    public void What_Visual_Studio_writes_for_the_developer_is_left_out(string variables, string ports, string left, int port)
    {
        Write("docker-compose.override.yml", Service($$"""
            environment: [ASPNETCORE_ENVIRONMENT=Development, {{variables}}]
                ports: [{{ports}}]
                volumes: ['${APPDATA}/ASP.NET/Https:/https:ro', '~/.microsoft/usersecrets:/usersecrets:ro']
            """));
        var group = Valid(Service("environment: { ASPNETCORE_ENVIRONMENT: Staging }")).Job.TaskGroups[0];

        Assert.Equal(["Staging", left], group.Tasks[0].Env.Values);
        Assert.Equal((port, 0), (group.Networks[0].DynamicPorts.Single().To, group.Volumes.Count));
    }

    [Theory]
    [InlineData("A=\"host\\INSTANCE \\d \\\\ \\$SET\\t\"", "host\\INSTANCE \\d \\ $SET\t")]
    [InlineData("A='don\\'t $SET'", "don't $SET")]
    [InlineData("A: b=c", "b=c")]
    [InlineData("SET\nUNSET\nA=${RAW}", "\"$x\" # y")]
    public void Env_files_have_the_values_that_Compose_gives(string text, string expected)
    {
        Write("raw.env", "RAW=\"$x\" # y");
        Write("app.env", text);
        Assert.Equal(expected, TaskOf("env_file: [{ path: raw.env, format: raw }, app.env]").Env["A"]);
    }

    [Theory]
    [InlineData(".env", "user: a")]
    [InlineData("app.env", "env_file: app.env")]
    public void Variables_cannot_multiply_without_a_limit(string file, string setting)
    {
        Write(file, $"A={new string('-', 500_000)}\n{string.Concat(Enumerable.Repeat("B=$A\n", 100))}");
        Assert.Contains("expands to more than", Assert.Throws<DeployException>(() => Create(Service(setting))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Aliases_of_long_texts_have_a_limit()
    {
        var text = $"x-a: &a {new string('x', 100_000)}\nx-b: [{string.Concat(Enumerable.Repeat("*a, ", 1000))}]";
        Assert.Contains("expand to more than", Assert.Throws<DeployException>(() => Create(text)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ComposeFiles/kept/compose.yaml", "compose.override.yaml")]
    [InlineData("ComposeFiles/files/compose.yaml", "other.yaml")]
    [InlineData("ComposeFiles/files/settings.env", ".env")]
    [InlineData("ReleasedJobs/deploy.hcl", "deploy.hcl")]
    public void Random_changes_of_a_valid_file_give_a_result_or_an_explanation(string sample, string name)
    {
        var valid = File.ReadAllText(Path.Combine(Samples, "..", sample));
        var main = "include: [other.yaml]\n" + File.ReadAllText(Path.Combine(Samples, "kept", "compose.yaml"));
        string[] pieces = ["", "\"", "'", "\\", "$", "${", "}", "[", "]", ":", "=", "\n", " ", "#", "-", "~", "\0", "!reset ", "*common", "9999999999"];
        Write("other.yaml");
        var random = new Random(valid.Length);
        for (var round = 0; round < 300; round++)
        {
            var text = valid;
            for (var changes = random.Next(1, 4); changes > 0 && random.Next(text.Length - 4) is var at; changes--)
                text = text[..at] + pieces[random.Next(pieces.Length)] + text[(at + random.Next(4))..];
            Write(name, text);
            var failure = Record.Exception(() => name == "deploy.hcl" ? DeployFile.Parse(text, name) : (object)JobHcl.Write(Create(main).Job));
            Assert.True(failure is null or DeployException, $"{text}\n{failure}");
        }
    }
}
