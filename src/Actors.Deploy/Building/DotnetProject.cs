namespace Actors.Deploy.Building;

/// <summary>What a project of a solution is for.</summary>
public enum ProjectKind
{
    /// <summary>Others refer to it.</summary>
    Library,

    /// <summary>A program that runs on nodes.</summary>
    Service,

    /// <summary>It contains tests.</summary>
    Test,

    /// <summary>A program that is not deployed, because it says so (<c>IsPublishable</c>) or is an Aspire AppHost.</summary>
    Other,

    /// <summary>A program that cannot run on Linux servers: for desktops, phones or the .NET Framework.</summary>
    Desktop,
}

/// <summary>A project as the build described it.</summary>
/// <param name="Name">Its file's name without the extension.</param>
/// <param name="Path">Its file.</param>
/// <param name="Assembly">The name of the program that it builds.</param>
/// <param name="IsWeb">Whether it is a web application.</param>
public sealed record DotnetProject(string Name, string Path, ProjectKind Kind, string Assembly, bool IsWeb)
{
    /// <summary>The compiled assembly. Unlike the published files, it also exists for single-file and native programs.</summary>
    public string CompiledAssembly { get; init; } = "";

    /// <summary>It asks for <c>PublishAot</c>, which this machine cannot do for the nodes.</summary>
    public bool LacksAot { get; init; }

    /// <summary>Its framework is one such as <c>net10.0-windows</c>, or its runtime one such as <c>win-x64</c>.</summary>
    public bool TargetsWindows { get; init; }

    public bool IsAppHost { get; init; }

    /// <summary>Why it is no service, for users; null: it is one, or a library.</summary>
    public string? WhyLeftOut => Kind switch
    {
        ProjectKind.Test => $"{Name} is a test project",
        ProjectKind.Other when IsAppHost => $"{Name} is an AppHost",
        ProjectKind.Other => $"{Name} is not published",
        ProjectKind.Desktop => $"{Name} is not for Linux servers",
        _ => null,
    };

    internal static DotnetProject Read(string description)
    {
        var values = File.ReadLines(description).Select(line => line.Split('=', 2)).Where(parts => parts.Length == 2)
            .ToDictionary(parts => parts[0], parts => parts[1], StringComparer.Ordinal);
        return new DotnetProject(
            System.IO.Path.GetFileNameWithoutExtension(values["project"]),
            values["project"],
            Enum.Parse<ProjectKind>(values["kind"], ignoreCase: true),
            values["assembly"],
            values["web"] == "true")
        {
            CompiledAssembly = values["compiled"],
            TargetsWindows = values["platform"].StartsWith("win", StringComparison.OrdinalIgnoreCase),
            IsAppHost = values["app-host"].Equals("true", StringComparison.OrdinalIgnoreCase),
            LacksAot = values["without-aot"] == "true",
        };
    }
}
