using Actors.Contracts.Jobs;
using Actors.Deploy.Compose;
using Actors.Deploy.Model;

namespace Actors.Cli.Tests.Deploy;

/// <summary>Where the mounts of a compose file keep their data.</summary>
public sealed class ComposeStorageSpecs : TestCompose
{
    [Theory]
    [InlineData("postgres:17-alpine", "", "/var/lib/postgresql/data")]
    [InlineData("postgres", "", "/var/lib/postgresql")]
    [InlineData("postgres", "./db:/var/lib/postgresql/data/", "/var/lib/postgresql/data/")]
    [InlineData("azure-sql-edge", "", "/var/opt/mssql")]
    [InlineData("azure-sql-edge", "./db:/var/opt", "/var/opt")]
    [InlineData("caddy:2", "", "/data")]
    [InlineData("influxdb:1.11", "", "/var/lib/influxdb")]
    [InlineData("ravendb/ravendb:5.4-ubuntu-latest", "", "/opt/RavenDB/Server/RavenData")]
    [InlineData("bitnami/minio", "", "/bitnami/minio/data")]
    [InlineData("other", "/files, /app/node_modules", "/files")]
    public void Data_without_a_named_volume_gets_one(string image, string mounts, string kept)
    {
        var task = Valid($"services: {{ db: {{ image: '{image}', volumes: [{mounts}] }} }}").Job.TaskGroups[0].Tasks[0];
        Assert.Equal(kept, Assert.Single(task.VolumeMounts).Destination);
    }

    [Fact]
    public void A_machine_that_does_not_know_the_image_keeps_its_volume()
    {
        var first = Valid(Service(""), Target with { ImageVolumes = new Dictionary<string, IReadOnlyList<string>> { ["web"] = ["/state", "/tmp"] } });
        Assert.Single(VolumesOf(first));
        Assert.Equal(first.Job, Valid(Service(""), After(first)).Job);
        AssertSays(Valid(Service("")), "If the service stores data, give it a volume");
    }

    [Fact]
    public void Folders_with_similar_names_have_their_own_volumes_unless_they_share_one_already()
    {
        var text = Service("volumes: ['./a-b:/1', './a/b:/2', './.a_b:/3']");
        var first = Valid(text);
        Assert.Equal(3, VolumesOf(first).Count);
        Assert.Equal(first.Job, Valid(text, After(first)).Job);
        Assert.Equal(["shop--a-b"], VolumesOf(Valid(text, After(Valid(Service("volumes: ['./a-b:/1', './a-b:/2', './a-b:/3']"))))));
    }

    [Theory]
    [InlineData("pg/PG_VERSION", "./pg:/anywhere", "once")]
    [InlineData("media/a.png", "./media:/app/uploads", "once")]
    [InlineData("shop.sqlite", "./shop.sqlite:/shop.sqlite", "once")]
    [InlineData("state.json", "./state.json:/state.json", "update")]
    [InlineData("app.py", ".:/code", "update")]
    [InlineData("media/a.png", "./media:/app/uploads:ro", null)]
    [InlineData("sources/a.yml", "./sources:/etc/charts/datasources", null)]
    [InlineData("site.conf", "./site.conf:/site.conf", null)]
    public void Writable_files_of_the_project_fill_a_volume_unless_they_are_settings(string file, string mount, string? seed)
    {
        Write(file, "text");
        var task = TaskOf($"volumes: ['{mount}']");
        Assert.Equal((seed, seed is null), (task.Meta.GetValueOrDefault(TaskMeta.Seed(0)), task.Config.ContainsKey("volumes")));
    }

    [Fact]
    public void The_whole_project_is_uploaded_without_secrets_history_and_data()
    {
        foreach (var name in (string[])["app.py", ".env", "app.env", ".git/HEAD", "pg/PG_VERSION"])
            Write(name);
        var upload = Valid(Service("volumes: ['.:/code', './pg:/db']\n    env_file: app.env")).Uploads[0];
        Assert.Equal([Folder.At("app.py")], ProjectFiles.EntriesOf(upload, followsLinks: false));
    }

    [Fact]
    public void A_folder_within_another_one_shares_its_volume_and_keeps_it()
    {
        var first = Valid(Service("volumes: ['/srv/media/films:/films', '/srv/media:/media']"));
        Assert.Equal("films", first.Job.TaskGroups[0].Tasks[0].Meta[TaskMeta.Subpath(0)]);
        Assert.Equal(VolumesOf(first), VolumesOf(Valid(Service("volumes: ['/srv/media/films:/films']"), After(first))));
    }

    [Fact]
    public void A_path_of_the_machine_is_a_real_folder_only_where_a_node_offers_it()
    {
        var text = Service("volumes: ['/mnt/photos:/photos', '/proc:/host/proc:ro', '/:/host']");
        Assert.StartsWith("shop--mnt-photos-", Assert.Single(VolumesOf(Valid(text))), StringComparison.Ordinal);
        var offered = Valid(text, Target with { Volumes = [new NodeVolume("photos", "id", "node", "/mnt/photos/")] });
        Assert.Equal(["photos"], VolumesOf(offered));
        AssertSays(Create(text, Target with { Running = new(offered.Job) }), "no node that is ready offers /mnt/photos");
    }

    [Fact]
    public void A_home_folder_is_the_same_volume_for_every_user()
    {
        Variables["HOME"] = "/home/ada";
        Assert.Equal(VolumesOf(Valid(Service("volumes: ['~/db:/db']"))), VolumesOf(Valid(Service("volumes: ['${HOME}/db:/db']"))));
    }

    [Fact]
    public void An_external_volume_is_created_but_never_in_place_of_data()
    {
        var text = Service("volumes: ['archive:/archive']\nvolumes: { archive: { external: true } }");
        AssertSays(Valid(text), "it is created empty");
        AssertSays(Create(text, Target with { Running = new(Valid(text).Job) }), "is external, and no node has it");
    }

    [Theory]
    [InlineData("name: archive")]
    [InlineData("external: true")]
    public void An_environment_has_its_own_volume_unless_it_shares_or_has_the_named_one(string declaration)
    {
        var text = Service($"volumes: ['archive:/archive']\nvolumes: {{ archive: {{ {declaration} }} }}");
        var test = Target with { Environment = "test" };
        var shared = Valid(text, test with { Settings = test.Settings with { SharedVolumes = ["archive"] } });

        Assert.Equal(["shop--archive"], VolumesOf(Valid(text, test)));
        Assert.Equal(["archive"], VolumesOf(shared));
        Assert.Equal(["archive"], VolumesOf(Valid(text, After(shared) with { Environment = "test" })));
    }

    [Fact]
    public void Volumes_from_shares_unnamed_volumes() =>
        Assert.Single(VolumesOf(Valid(Service("volumes: [/files]\n  copy: { image: copy, volumes_from: ['web:ro'] }"))));

    private static List<string> VolumesOf(ComposeResult result) => [.. result.Job.TaskGroups.SelectMany(group => group.Volumes.Keys).Distinct()];

    private static ComposeTarget After(ComposeResult result) =>
        Target with { Running = new(result.Job), Volumes = VolumesOf(result).ConvertAll(name => new NodeVolume(name, "id", "node", "")) };
}
