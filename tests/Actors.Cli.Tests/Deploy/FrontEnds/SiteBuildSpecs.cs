using System.Formats.Tar;
using System.IO.Compression;
using Actors.Contracts.Collections;
using Actors.Deploy;
using Actors.Deploy.Building.Sites;
using Actors.Deploy.Findings;
using Actors.Deploy.Images;
using Actors.Deploy.Source;
using Actors.Deploy.Verifying;

namespace Actors.Cli.Tests.Deploy.FrontEnds;

/// <summary>How a static site is built and packed. Scripts stand in for Node.js and its package managers.</summary>
public sealed class SiteBuildSpecs : TestRepository
{
    private const string Lock = """{ "packages": { "": {}, "node_modules/vite": { "version": "7.0.0" }, "node_modules/fsevents": { "optional": true } } }""";

    public SiteBuildSpecs()
    {
        WriteVite("ui");
        WriteTool("node");
    }

    [Theory]
    [InlineData("dist", "dist")]
    [InlineData("dist dist/about", "dist")]
    [InlineData("dist/shop/browser", "dist/shop/browser")]
    [InlineData("build", "build")]
    public async Task The_site_is_the_folder_whose_page_the_build_has_written(string written, string expected)
    {
        Write("ui/out/index.html");
        WriteNpm($"for folder in {written}; do mkdir -p $folder; : >$folder/index.html; done");

        Assert.Equal(Folder.At("ui", expected), await Build().RunAsync(default));
    }

    [Theory]
    [InlineData("seq 100; echo 'src/App.tsx: error TS2304' >&2; exit 2", "", @"(?s)""npm run build"" ended with 2\.\n(?!  1\n).*  100")]
    [InlineData("", "", "wrote no index.html into dist, build or out.*output = .*Dockerfile")]
    [InlineData("mkdir -p dist/a dist/b; touch dist/a/index.html dist/b/index.html", "", "several sites: dist/a, dist/b.*output = \"dist/a\"")]
    [InlineData("", "output = \"www\"", "wrote no index.html into .*www")]
    [InlineData("", "output = \".\"", "would publish its source code")]
    public async Task A_build_without_one_site_says_what_to_do(string script, string settings, string expected)
    {
        WriteNpm(script);

        Assert.Matches(expected, (await Assert.ThrowsAsync<DeployException>(() => Build(settings).RunAsync(default))).Message);
    }

    [Fact]
    public async Task The_build_gets_its_variables_and_no_secrets()
    {
        Environment.SetEnvironmentVariable("NOMAD_SITE_SPECS", "hidden");
        Environment.SetEnvironmentVariable("SiteSpecs__Key", "hidden");
        WriteNpm("mkdir www; env >www/index.html");

        await Build("output = \"www\"\nbuild_env { VITE_LABEL = \"staging\" }").RunAsync(default);

        var variables = await File.ReadAllLinesAsync(Folder.At("ui/www/index.html"));
        Assert.Contains("VITE_LABEL=staging", variables);
        Assert.DoesNotContain(variables, line => line.EndsWith("=hidden", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("", "", "npm install --no-package-lock", "ui")]
    [InlineData("ui/package-lock.json", Lock, "npm ci --include=dev", "ui")]
    [InlineData("ui/yarn.lock", "# yarn lockfile v1", "yarn install --frozen-lockfile", "ui")]
    [InlineData("ui/yarn.lock", "__metadata:\n  version: 8", "yarn install --immutable", "ui")]
    [InlineData("ui/bun.lock", "", "bun install --frozen-lockfile", "ui")]
    [InlineData("pnpm-lock.yaml", "", "pnpm install --frozen-lockfile", "")]
    public void The_nearest_lock_file_chooses_the_package_manager(string file, string text, string command, string root)
    {
        Write("package.json", """{ "workspaces": ["ui"] }""");
        if (file.Length > 0)
            Write(file, text);

        var manager = PackageManager.Of(FrontEnd.Read(Folder.At("ui")));

        Assert.StartsWith(command, $"{manager.Name} {string.Join(' ', manager.InstallArguments!)}", StringComparison.Ordinal);
        Assert.Equal(Folder.At(root), manager.Root);
    }

    [Theory]
    [InlineData("7.0.0", true)]
    [InlineData("6.0.0", false)]
    public void Packages_that_match_the_lock_file_are_not_installed_again(string version, bool isSkipped)
    {
        Write("ui/package-lock.json", Lock);
        Write("ui/node_modules/.package-lock.json", $$"""{ "packages": { "node_modules/vite": { "version": "{{version}}" } } }""");

        Assert.Equal(isSkipped, PackageManager.Of(FrontEnd.Read(Folder.At("ui"))).InstallArguments is null);
    }

    [Fact]
    public void An_address_of_the_developer_counts_if_the_sources_and_the_result_have_it()
    {
        Write("ui/src/development.ts", "const api = 'http://localhost:5000'");
        Write("ui/dist/index.js", "const example = 'http://localhost:3000'");
        Assert.Null(Find());

        Write("ui/dist/late.js", "fetch('http://localhost:5000/api')");
        Assert.Equal(new LocalCall("http://localhost:5000", "src/development.ts", "", ""), Find());

        Write("ui/src/api.ts", "const api = import.meta.env.VITE_API || 'http://localhost:5000/api'");
        Assert.Equal(new LocalCall("http://localhost:5000", "src/api.ts", "VITE_API", "/api"), Find());

        Write("ui/.env", "BACKEND=http://localhost:5000");
        Assert.Equal("BACKEND", Find()!.Variable);

        LocalCall? Find() => SiteSources.FindLocalCall(Folder.At("ui"), Folder.At("ui/dist"));
    }

    [Theory]
    [InlineData("main.js")]
    [InlineData("public/config.json")]
    public void A_call_of_localhost_is_found_outside_of_src(string file)
    {
        Write($"ui/{file}", "\"http://localhost:5101\"");
        Write($"ui/dist/{Path.GetFileName(file)}", "\"http://localhost:5101\"");

        Assert.Equal(file, SiteSources.FindLocalCall(Folder.At("ui"), Folder.At("ui/dist"))?.File);
    }

    [Fact]
    public async Task The_printed_build_variable_ends_a_call_to_localhost()
    {
        Write("ui/src/api.ts", "const api = import.meta.env.VITE_API || 'http://localhost:5000/api'");
        WriteNpm("mkdir -p dist; echo ${VITE_API:-http://localhost:5000/api} >dist/index.js; : >dist/index.html");
        var call = SiteSources.FindLocalCall(Folder.At("ui"), await Build().RunAsync(default))!;
        Directory.Delete(Folder.At("ui", "dist"), recursive: true);

        var line = Assert.Single(FixSyntax.LinesOf(new() { BuildEnv = EquatableMap.Of((call.Variable, $"https://shop.test{call.Path}")) }));

        Assert.Null(SiteSources.FindLocalCall(Folder.At("ui"), await Build(line).RunAsync(default)));
    }

    [Fact]
    public async Task A_variable_whose_default_is_localhost_gets_no_second_note()
    {
        Write("ui/src/api.ts", "const api = import.meta.env.VITE_API || 'http://localhost:5000/api'");
        WriteNpm("mkdir -p dist; echo http://localhost:5000/api >dist/index.js; : >dist/index.html");
        var build = Build();

        await build.RunAsync(default);

        Assert.Equal("VITE_API", build.LocalCall?.Variable);
        Assert.DoesNotContain("VITE_API", string.Concat(build.Notes), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/orders", "https://shop.test/api/orders", "/api")]
    [InlineData("/api/orders", "https://shop.test/api/orders", "")]
    public async Task The_fix_for_a_fixed_address_replaces_it_in_the_result(string path, string called, string strip)
    {
        Write("ui/src/api.ts", $"fetch('http://localhost:5000{path}')");
        WriteNpm($"mkdir -p dist; echo http://localhost:5000{path} http://localhost:50001 >dist/index.js; : >dist/index.html");
        var call = SiteSources.FindLocalCall(Folder.At("ui"), await Build().RunAsync(default))!;
        Directory.Delete(Folder.At("ui", "dist"), recursive: true);
        var settings = Parse("service \"web\" { address = \"https://shop.test\" }\nservice \"api\" { address = \"https://shop.test/api\" }");

        var fixes = ApiRoutes.Connect("web", call, settings, callsOwnHost: false);
        await Build(Assert.Single(FixSyntax.LinesOf(fixes[0].Settings))).RunAsync(default);

        Assert.Equal($"{called} http://localhost:50001\n", await File.ReadAllTextAsync(Folder.At("ui/dist/index.js")));
        Assert.Equal(strip, fixes[^1].Settings.Strip);
    }

    [Fact]
    public void The_code_of_a_Blazor_site_counts_unless_its_settings_name_a_server()
    {
        Write("ui/Program.cs", "new Uri(configured ?? \"https://localhost:7001/\")");
        Assert.Equal("Program.cs", SiteSources.FindBlazorCall(Folder.At("ui"))?.File);

        Write("ui/wwwroot/appsettings.json", """{ "Api": "https://api.shop.test" }""");
        Assert.Null(SiteSources.FindBlazorCall(Folder.At("ui")));
    }

    [Fact]
    public void Variables_that_only_development_has_are_named()
    {
        Write("ui/src/api.ts", "[import.meta.env.VITE_API, import.meta.env.VITE_NAME, import.meta.env.VITE_TITLE, import.meta.env.MODE]");
        Write("ui/.env.development", "VITE_API=http://localhost:5000");
        Write("ui/.env.production", "VITE_NAME=shop");

        Assert.Contains("reads VITE_API, which nothing sets", Build("build_env { VITE_TITLE = \"Shop\" }").Notes.First(), StringComparison.Ordinal);
    }

    [Fact]
    public void Missing_tools_and_files_of_one_developer_are_named()
    {
        Write("ui/.env.local");
        Assert.Matches(@"reads \.env\.local of this machine.*has no lock file", string.Concat(Build().Notes));

        Write("ui/pnpm-lock.yaml");
        Assert.Matches(@"needs pnpm for its pnpm-lock\.yaml.*npm install --global pnpm", Assert.Throws<DeployException>(Build().Check).Message);

        File.Delete(Folder.At("tools/node"));
        Assert.StartsWith("ui/package.json needs Node.js", Assert.Throws<DeployException>(Build().Check).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("assets/index-B_x-3aKq.js assets/orders-abcdefgh.js assets/logo-CHdo91hT.svg main-5INURTSO.js static/js/main.3f2a1b4c.js", true)]
    [InlineData("static/js/453.8ab44547.chunk.js runtime.0d1e5f7a9b3c2e41.js _app/immutable/entry/start.x.js", true)]
    [InlineData("index.html sw.js assets/logo-original.png assets/config.json report-20240131.pdf about-Newcomer.html _nuxt/builds/latest.json", false)]
    public void Names_with_a_hash_are_recognized(string names, bool hasHash) =>
        Assert.All(names.Split(' '), name => Assert.Equal(hasHash, SiteLayers.HasHash(name)));

    [Fact]
    public async Task A_release_keeps_the_scripts_of_the_one_before_and_an_unchanged_site_has_the_same_layer()
    {
        var first = await PackAsync("AAAAAAA1", running: null);
        Assert.Equal(first.DiffId, (await PackAsync("AAAAAAA1", first)).DiffId);

        var second = await PackAsync("AAAAAAA2", first);
        Assert.Equal(["hashed/assets/index-AAAAAAA2.js", "plain/index.html", "previous/assets/index-AAAAAAA1.js"], NamesIn(second));
        Assert.Equal(second.DiffId, (await PackAsync("AAAAAAA2", second)).DiffId);

        var third = await PackAsync("AAAAAAA3", second);
        Assert.Equal(["hashed/assets/index-AAAAAAA3.js", "plain/index.html", "previous/assets/index-AAAAAAA2.js"], NamesIn(third));
    }

    [Fact]
    public async Task Texts_are_compressed_and_copied_or_hidden_files_are_not_taken_for_scripts()
    {
        foreach (var name in "public/hero-Portrait.png dist/hero-Portrait.png dist/.env dist/.well-known/security.txt".Split(' '))
            Write($"ui/{name}");
        Write("ui/dist/index.html", new string('x', 2000));

        var layers = await new SiteLayers("app/", Folder.Path).PackAsync(Folder.At("ui"), Folder.At("ui", "dist"), null, default);

        Assert.Equal(["plain/.well-known/security.txt", "plain/hero-Portrait.png"], NamesIn(layers[0]));
        Assert.Equal(["plain/index.html", "plain/index.html.br", "plain/index.html.gz"], NamesIn(layers[1]));
    }

    [Theory]
    [InlineData("<script src='/env.js'></script><script type=module src=\"/assets/a.js\"></script><script src='//cdn.test/b.js'>", "/assets/a.js")]
    [InlineData("<base href=\"/shop/\"><script src=\"main.js\"></script><!-- <script src=old.js> -->", "/shop/main.js")]
    [InlineData("<script>start()</script>", null)]
    public void One_script_of_the_page_is_chosen_for_the_check(string page, string? path) =>
        Assert.Equal(path, AddressRequest.FindScript(page, new Uri("http://shop.test/shop"))?.AbsolutePath);

    private static List<string> NamesIn(LocalLayer layer)
    {
        using var reader = new TarReader(layer.Open());
        var names = new List<string>();
        while (reader.GetNextEntry() is { } entry)
            names.Add(entry.Name["app/site/".Length..]);
        return names;
    }

    private async Task<LocalLayer> PackAsync(string hash, LocalLayer? running)
    {
        var output = Guid.NewGuid().ToString();
        Write($"{output}/index.html", hash);
        Write($"{output}/assets/index-{hash}.js", hash);
        var stored = running is null ? null : Folder.At($"{output}.gz");
        if (running is not null)
        {
            await using var content = running.Open();
            await using var gzip = new GZipStream(File.Create(stored!), CompressionLevel.Fastest);
            await content.CopyToAsync(gzip);
        }

        return Assert.Single(await new SiteLayers("app/", Folder.Path).PackAsync(Folder.At("ui"), Folder.At(output), stored, default));
    }

    private void WriteNpm(string build) => WriteTool("npm", $"[ \"$1\" = run ] || exit 0\n{build}");

    private SiteBuild Build(string settings = "") =>
        new(FrontEnd.Read(Folder.At("ui")), "ui/package.json", Parse($"service \"web\" {{\n{settings}\n}}").Services["web"])
        {
            SearchPath = Folder.At("tools"),
            Secrets = ["SiteSpecs__Key"],
        };
}
